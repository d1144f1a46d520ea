http_server_config: {http2: false}
