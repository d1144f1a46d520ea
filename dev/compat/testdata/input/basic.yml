basic_auth: {username: reader, password: example}
