// Prints what a program sees of an error. It also runs as a minified bundle. Usage: node errors.mjs HOST:PORT
import { inspect } from "node:util";
import starling, { Client, InDoubt, Refused, StarlingError } from "starling-kv";
import required from "./required.cjs";

class Own extends Refused {}

async function main() {
  for (const Of of [Client, starling.Client, required.Client]) {
    const error = await new Of(process.argv[2]).put("k", "v", { w: 9 }).catch((error) => error);
    const classes = [Refused, required.Refused, StarlingError, required.StarlingError, InDoubt, required.InDoubt, Own];
    const names = [error.name, error.constructor.name, error.stack.split(":")[0], inspect(error).split(":")[0]];
    console.log(...new Set(names), classes.map((one) => Number(error instanceof one)).join(""));
  }
  const others = [new InDoubt(), new required.LockLost(), new required.BatchFailed(new Map()), new StarlingError()];
  console.log(...others.map(({ name }) => name), new Own() instanceof Own, null instanceof Refused);
}
main();
