route: {receiver: chat, group_by: [alertname], group_wait: 2s, group_interval: 6s, routes: [{matchers: ['team="db"'], receiver: pager}]}
receivers:
- {name: chat, webhook_configs: [{url: "http://127.0.0.1:44425/chat"}]}
- {name: pager, webhook_configs: [{url: "http://127.0.0.1:44425/pager"}]}
