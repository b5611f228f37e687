# Changes the defaults in amfast/cli/flags.py, so that the node finds its files without flags, as Debian's does.
s|"alertmanager.yml"|"/etc/prometheus/alertmanager.yml"|
s|"data/"|"/var/lib/prometheus/alertmanager/"|
