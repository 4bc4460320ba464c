/** What `receive` wrote down of the last days: mails that came in, and whatever was refused. */
import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { z } from 'zod';
import { type FindRule, replyLine } from '#domain/mail/connection-rules/compiled-rules.ts';
import { DOOR_REFUSALS, type Refusal } from '#domain/mail/connection-rules/rejections.ts';
import { newLines } from '#node/storage/trace/journal-tail.ts';
import type { MissedMails, RefusedRow } from './connection-rules-types.ts';

const record = z.object({
  atMs: z.number(),
  listener: z.string(),
  peer: z.string(),
  sender: z.string().nullable(),
  recipients: z.array(z.string()),
  reply: z.string(),
  tls: z.string().nullish(),
  rule: z.string().nullish(),
});

const TAIL_BYTES = 1024 * 1024;
const REFUSED_MAX = 200;

function read(line: string): z.infer<typeof record> | null {
  try {
    return record.safeParse(JSON.parse(line)).data ?? null;
  } catch {
    return null; // Torn by a crash.
  }
}

/** Newest first; of the last megabyte. */
export function recentRejections(folder: string): RefusedRow[] {
  const lines = tailOf(join(folder, 'receive.jsonl')).split('\n');
  const refused = lines.filter((line) => line.includes('"event":"refused"')).slice(-REFUSED_MAX);
  return refused.reverse().flatMap((line) => {
    const found = read(line);
    if (!found) return [];
    const { atMs, peer, listener, sender, recipients, reply, rule = null } = found;
    return [{ atMs, peer, listener, sender: sender ?? '', recipient: recipients[0] ?? '', reply, rule }];
  });
}

function tailOf(path: string): string {
  let fd: number;
  try {
    fd = openSync(path, 'r');
  } catch {
    return ''; // Nothing was received yet.
  }
  try {
    const { size } = fstatSync(fd);
    const bytes = Buffer.alloc(Math.min(size, TAIL_BYTES));
    return bytes.toString('utf8', 0, readSync(fd, bytes, 0, bytes.length, size - bytes.length));
  } finally {
    closeSync(fd);
  }
}

/** Which mails since `sinceMs` the rules would have refused. `portOf`: of a listener. */
export async function affectedMessages(
  folder: string,
  ruleFor: FindRule,
  local: (listener: string) => { readonly localAddress: string; readonly localPort: number } | null,
  sinceMs: number,
): Promise<MissedMails[]> {
  const missed = new Map<string, MissedMails>();
  for (const { lines } of newLines(folder, 'receive', null)) {
    await nextTurn(); // A quarter of a gigabyte at most: others get their turn meanwhile.
    for (const line of lines) {
      const mail = line.includes('"event":"received"') ? read(line) : null;
      const at = mail && mail.atMs >= sinceMs ? local(mail.listener) : null;
      const found = mail && at && ruleFor({ peer: mail.peer, listener: mail.listener, ...at });
      if (!found) continue;
      const refused: Refusal | null =
        found.connection ??
        (found.rule.tls === 'required' && !mail.tls ? DOOR_REFUSALS.tlsFirst : null) ??
        found.ofSender(mail.sender) ??
        mail.recipients.map((address) => found.ofRecipient(address)).find((item) => item !== null) ??
        null;
      if (refused === null) continue;
      const { peer, listener, atMs: lastAtMs } = mail;
      const rule = found.rule.name;
      const refusal = replyLine(refused);
      const key = JSON.stringify([peer, listener, rule, refusal]);
      const mails = (missed.get(key)?.mails ?? 0) + 1;
      missed.set(key, { peer, listener, rule, refusal, mails, lastAtMs });
    }
  }
  return [...missed.values()].sort((a, b) => b.mails - a.mails);
}
