bearer_token: example
