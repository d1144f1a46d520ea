// A replica of a service that elects its leader with npm's advisory-lock, which derives the key from a name.
const advisoryLock = require("advisory-lock").default;

process.on("SIGTERM", () => process.exit(0));
advisoryLock(process.env.DATABASE_URL)("nightly-report")
  .lock()
  .then(() => console.log("leading"));
