import { afterAll, beforeAll, test } from "vitest";
import cases from "./cases.js";

cases({ test, concurrent: test.concurrent, before: beforeAll, after: afterAll });
