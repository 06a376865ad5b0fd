import { after, before, test } from "node:test";
import cases from "./cases.js";

const timed = (name, body, timeout) => test(name, { timeout }, body);
cases({ test: timed, concurrent: timed, before, after });
