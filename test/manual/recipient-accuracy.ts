/**
 * Replays a mail corpus in time order through the recipient checks. Prints the share of outgoing messages that the default rule
 * asks about, and the share of injected single-keystroke errors that it catches, with 95 % Wilson intervals.
 *
 *   node deploy/run.mjs test/manual/recipient-accuracy.ts FILE DOMAIN [--from DATE] [--until DATE] [--days N] [--list]
 *
 * FILE has one message per line, with tabs between its ISO time, its author and its comma-separated visible recipients. DOMAIN and
 * its subdomains are internal. Messages before `--from` only fill the history, which forgets after `--days`. Every message counts as
 * protected and delivered, and its author confirms whatever is asked. `--list` prints the look-alikes and the missed errors.
 *
 * A corpus has real typing errors, and does not mark them. The second rate is therefore for the messages whose recipients all recur on
 * another day, which a mistyped address rarely does.
 */
import { readFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { getDomain, parseMailbox } from '#domain/formats/address/address.ts';
import { memoised } from '#domain/kernel/memoised.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import { assessRecipient } from '#domain/policy/correspondents/assess-recipient.ts';
import { DomainSet } from '#domain/policy/correspondents/domain-set.ts';
import { KnownAddresses } from '#domain/policy/correspondents/known-addresses.ts';
import { type CorrespondentFacts, VISIBLE_RECIPIENTS_DEFAULT } from '#domain/policy/questions.ts';
import { RETENTION_DAYS_MAX } from '#node/platform/config/retention.ts';
import { createTypist } from '#test/support/domain/policy/typist.ts';
import { formatRate } from './rates.ts';

const LIMITS = new Set([5, 8, 10, 12, 15, 20, 25, 30, VISIBLE_RECIPIENTS_DEFAULT].sort((a, b) => a - b));

interface Message {
  readonly atMs: number;
  readonly author: string;
  /** External, sorted. */
  readonly recipients: readonly string[];
}

const { values, positionals } = parseArgs({
  options: {
    from: { type: 'string', default: '1970' },
    until: { type: 'string', default: '9999' },
    days: { type: 'string', default: String(RETENTION_DAYS_MAX) },
    list: { type: 'boolean' },
  },
  allowPositionals: true,
});
const [file, ownDomain] = positionals;
if (!file || !ownDomain) {
  console.error('usage: recipient-accuracy.ts FILE DOMAIN [--from DATE] [--until DATE] [--days N] [--list]');
  process.exit(2);
}

const isInternal = (address: string): boolean => `.${getDomain(address)}`.endsWith(`.${ownDomain}`);
const isExternal = (address: string): boolean => parseMailbox(address).ok && !isInternal(address);

function parseMessage(line: string): Message {
  const [time = '', author = '', recipients = ''] = line.toLowerCase().split('\t');
  return {
    atMs: Date.parse(time.toUpperCase()),
    author,
    recipients: [...new Set(recipients.split(','))].filter(isExternal).sort(),
  };
}

const messages = readFileSync(file, 'utf8')
  .split('\n')
  .map(parseMessage)
  .filter(({ author, recipients }) => isInternal(author) && recipients.length > 0)
  .sort((a, b) => a.atMs - b.atMs);

const daysByAddress = new Map<string, Set<number>>();
for (const { atMs, recipients } of messages)
  for (const address of recipients)
    memoised(daysByAddress, address, () => new Set()).add(Math.floor(atMs / DAY_MS));
const isRecurring = (address: string): boolean => daysByAddress.get(address)!.size > 1;

const known = new KnownAddresses();
const ownDomains = new DomainSet([ownDomain]);
/** When each author has last used an address, or confirmed a list. */
const lastUsed = new Map<string, number>();
const mistype = createTypist(1);
let expiredCount = 0;

const assess = (address: string, author: string): CorrespondentFacts =>
  assessRecipient(
    address,
    [known.has(address) ? { isKnown: true } : known.compare(address, author)],
    ownDomains,
  );

function remember({ atMs, author, recipients }: Message): void {
  for (const address of recipients) {
    known.add(address, author);
    lastUsed.set(`${author} ${address}`, atMs);
  }
  const list = `${author} list ${recipients}`;
  if (!lastUsed.has(list)) lastUsed.set(list, atMs);
}

function forgetBefore(beforeMs: number): void {
  for (; messages[expiredCount]!.atMs < beforeMs; expiredCount += 1) {
    const { atMs, author, recipients } = messages[expiredCount]!;
    for (const used of [...recipients, `list ${recipients}`]) {
      if (lastUsed.get(`${author} ${used}`) !== atMs) continue;
      lastUsed.delete(`${author} ${used}`);
      known.delete(used, author);
    }
  }
}

interface Check {
  readonly hasLookAlike: boolean;
  readonly hasFirstContact: boolean;
  /** Zero if the list has been confirmed. */
  readonly listLength: number;
  /** All its recipients occur on more than one day. */
  readonly isRecurring: boolean;
}

const checks: Check[] = [];
const errors = { injected: 0, caught: 0, corrected: 0 };

function checkMessage({ author, recipients }: Message): void {
  const facts = recipients.map((address) => assess(address, author));
  checks.push({
    isRecurring: recipients.every(isRecurring),
    hasLookAlike: facts.some(({ lookAlike }) => lookAlike),
    hasFirstContact: facts.some(({ isKnown }) => !isKnown),
    listLength: lastUsed.has(`${author} list ${recipients}`) ? 0 : recipients.length,
  });
  for (const [index, { lookAlike }] of facts.entries())
    if (lookAlike && values.list) console.log(`asked\t${recipients[index]}\t${lookAlike.suggestion ?? ''}`);
}

/** One error per message, in a recipient who is already known. */
function injectError({ author, recipients }: Message): void {
  const candidates = recipients.filter((address) => known.has(address));
  const meant = candidates[errors.injected % candidates.length];
  if (meant === undefined) return;
  const typed = mistype(meant);
  const { lookAlike } = isInternal(typed) ? { lookAlike: undefined } : assess(typed, author);
  errors.injected += 1;
  if (lookAlike) errors.caught += 1;
  else if (values.list) console.log(`missed\t${typed}\t${meant}`);
  if (lookAlike?.suggestion === meant) errors.corrected += 1;
}

for (const message of messages) {
  if (message.atMs >= Date.parse(values.until)) break;
  forgetBefore(message.atMs - Number(values.days) * DAY_MS);
  if (message.atMs >= Date.parse(values.from)) {
    checkMessage(message);
    injectError(message);
  }
  remember(message);
}

function printAsked(label: string, isAsked: (check: Check) => boolean): void {
  const rates = [checks, checks.filter((check) => check.isRecurring)].map((sample) =>
    formatRate(sample.filter(isAsked).length, sample.length),
  );
  console.log(`${rates.join('\trecurring: ')}\tmessages with ${label}`);
}

printAsked('a first contact', ({ hasFirstContact }) => hasFirstContact);
printAsked('a look-alike', ({ hasLookAlike }) => hasLookAlike);
for (const limit of LIMITS)
  printAsked(
    `a look-alike or a new list of more than ${limit}${limit === VISIBLE_RECIPIENTS_DEFAULT ? ' (the default)' : ''}`,
    ({ hasLookAlike, listLength }) => hasLookAlike || listLength > limit,
  );
console.log(`${formatRate(errors.caught, errors.injected)}\terrors caught`);
console.log(`${formatRate(errors.corrected, errors.injected)}\terrors with the right suggestion`);
