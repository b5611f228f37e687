# Changes the defaults in amfast/cli/flags.py and amfast/programs/tool/ to Debian's, so that without flags the
# node finds its files, and the tool finds the node.
s|"alertmanager.yml"|"/etc/prometheus/alertmanager.yml"|
s|"data/"|"/var/lib/prometheus/alertmanager/"|
s|^\( *"--alertmanager.url",\)|\1 default="http://localhost:9093/",|
s|("amtool/config.yml", "prometheus/amtool.yml")|("prometheus/amtool.yml", "amtool/config.yml")|
