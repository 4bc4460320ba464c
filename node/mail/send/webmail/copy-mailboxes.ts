/**
 * Carries what one webmail server has to another that has not: neither connects to anybody. Both keep rows that can be merged in any
 * order, so that a turn that breaks off, or is done by two gateways, harms nothing.
 */
import { z } from 'zod';
import { LineFault, type ServerLine } from './server-client.ts';

const rowSchema = z.object({ key: z.string().max(400), row: z.object({}).loose() });
const changesSchema = z.object({ changes: z.array(rowSchema.extend({ number: z.number() })) });
const copyingSchema = z.object({ granted: z.boolean(), store: z.string().max(40), last: z.number() });
const seenSchema = z.object({ number: z.number() });
const wantedSchema = z.object({ wanted: z.array(z.string().max(400)) });
/** `mark`: an older server has none, and tells all of them each time. */
const failedSchema = z
  .object({ failures: z.array(z.unknown()), right: z.object({}).loose(), mark: z.string().default('') })
  .loose();
const lostSchema = z.object({ rows: z.array(rowSchema) });

type Row = z.infer<typeof rowSchema>;

const AT_ONCE = 4;

export interface CopiedUntil {
  /** False: another gateway does it now. */
  readonly isOurs: boolean;
  /** Number of the last change that `to` has. */
  readonly last: number;
}

/** `holder`: names this gateway. Rejects with `LineFault`. */
export async function copyMailboxes(from: ServerLine, to: ServerLine, holder: string): Promise<CopiedUntil> {
  const ask = () => from.ask('POST', '/copying', copyingSchema, { holder });
  const { granted, store, last } = await ask();
  if (!granted) return { isOurs: false, last };
  let { number } = await to.ask('GET', `/seen/${store}`, seenSchema);
  while (number < last) {
    const { changes } = await from.ask('GET', `/changes?after=${number}`, changesSchema);
    const [newest] = changes.slice(-1);
    if (!newest) break;
    await copyRows(
      from,
      to,
      changes.map(({ key, row }) => ({ key, row })),
    );
    number = newest.number;
    await to.tell('PUT', `/seen/${store}`, { number });
    await ask(); // It goes on being ours.
  }
  return { isOurs: true, last };
}

/**
 * Whoever guesses passwords is to have as many tries with two servers as with one. `mark`: what this gave the last time. Rejects with
 * `LineFault`.
 */
export async function copyFailedSignIns(from: ServerLine, to: ServerLine, mark: string): Promise<string> {
  const path = `/failed-sign-ins?after=${encodeURIComponent(mark)}`;
  const { mark: next, failures, right } = await from.ask('GET', path, failedSchema);
  if (failures.length > 0 || Object.keys(right).length > 0)
    await to.tell('PUT', '/failed-sign-ins', { failures, right });
  return next;
}

/** Octets that are gone from the disk of `to` and that `from` still has. */
export async function replaceLost(from: ServerLine, to: ServerLine): Promise<void> {
  const { rows } = await to.ask('GET', '/lost', lostSchema);
  await each(rows, (row) => copyOctets(from, to, row));
}

async function copyRows(from: ServerLine, to: ServerLine, rows: readonly Row[]): Promise<void> {
  const { wanted } = await to.ask('POST', '/rows', wantedSchema, { rows });
  const asked = new Set(wanted);
  await each(
    rows.filter(({ key }) => asked.has(key)),
    (row) => copyOctets(from, to, row),
  );
}

async function copyOctets(from: ServerLine, to: ServerLine, { key, row }: Row): Promise<void> {
  const path = key.replace(/^item\//, '/items/');
  try {
    const content = await from.fetch(path);
    await to.give(`${path}?row=${encodeURIComponent(JSON.stringify(row))}`, content);
  } catch (error) {
    if (error instanceof LineFault && error.status === 404) return; // Gone meanwhile: its row says so in the next turn.
    throw error;
  }
}

async function each(rows: readonly Row[], run: (row: Row) => Promise<void>): Promise<void> {
  const left = [...rows];
  const next = async (): Promise<void> => {
    for (let row = left.shift(); row; row = left.shift()) await run(row);
  };
  await Promise.all(Array.from({ length: AT_ONCE }, next));
}
