require("./cases.js")({ test, concurrent: test.concurrent, before: beforeAll, after: afterAll });
