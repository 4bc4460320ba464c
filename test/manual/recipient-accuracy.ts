/**
 * Replays a mail corpus in time order through the recipient checks. Prints the share of outgoing messages that the default rule
 * asks about, and the share of injected single-keystroke errors that it catches, with 95 % Wilson intervals.
 *
 *   node deploy/run.mjs test/manual/recipient-accuracy.ts FILE DOMAIN [--from DATE] [--until DATE] [--days N] [--mistakes FILE] [--list]
 *
 * FILE has one message per line, with tabs between its ISO time, its author and its comma-separated visible recipients. DOMAIN and
 * its subdomains are internal. Messages before `--from` only fill the history, which forgets after `--days`. Every message counts as
 * protected and delivered, and its author confirms whatever is asked. `--list` prints the look-alikes and the missed errors.
 *
 * A corpus has real mistakes, and does not mark them. `--mistakes` names a file of the addresses that were labelled as such, one per
 * line. The rate of needless questions ignores a question about one of them, and is relative to the messages without any. A question
 * about a long list always counts.
 */
import { readFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { getDomain, parseMailbox } from '#domain/formats/address/address.ts';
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
    mistakes: { type: 'string' },
    list: { type: 'boolean' },
  },
  allowPositionals: true,
});
const [file, ownDomain] = positionals;
if (!file || !ownDomain) {
  console.error(
    'usage: recipient-accuracy.ts FILE DOMAIN [--from DATE] [--until DATE] [--days N] [--mistakes FILE] [--list]',
  );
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

const mistakes = new Set(values.mistakes ? readFileSync(values.mistakes, 'utf8').split('\n') : []);
const known = new KnownAddresses();
const ownDomains = new DomainSet([ownDomain]);
/** When each author has last used an address, or confirmed a list. */
const lastUsed = new Map<string, number>();
const mistype = createTypist(1);
let expiredCount = 0;

const assess = (address: string, author: string): CorrespondentFacts =>
  assessRecipient(
    address,
    [
      known.has(address)
        ? { isKnown: true, isConfirmed: known.isConfirmed(address) }
        : known.compare(address, author),
    ],
    ownDomains,
  );

function remember({ atMs, author, recipients }: Message): void {
  for (const address of recipients.filter((recipient) => assess(recipient, author).lookAlike))
    known.confirmed.add(address);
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
      if (!known.has(used)) known.confirmed.delete(used);
    }
  }
}

interface Doubts {
  readonly hasLookAlike: boolean;
  readonly hasFirstContact: boolean;
  /** Zero if the list has been confirmed. */
  readonly listLength: number;
}

interface Check {
  readonly hasMistake: boolean;
  readonly all: Doubts;
  /** Without those about a mistake. */
  readonly needless: Doubts;
}

const checks: Check[] = [];
const errors = { injected: 0, caught: 0, corrected: 0 };

function checkMessage({ atMs, author, recipients }: Message): void {
  const facts = recipients.map((address) => ({ address, ...assess(address, author) }));
  const correct = facts.filter(({ address }) => !mistakes.has(address));
  const toDoubts = (about: readonly CorrespondentFacts[]): Doubts => ({
    hasLookAlike: about.some(({ lookAlike }) => lookAlike),
    hasFirstContact: about.some(({ isKnown }) => !isKnown),
    listLength: lastUsed.has(`${author} list ${recipients}`) ? 0 : recipients.length,
  });
  checks.push({
    hasMistake: correct.length < facts.length,
    all: toDoubts(facts),
    needless: toDoubts(correct),
  });
  for (const { address, lookAlike } of facts)
    if (lookAlike && values.list)
      console.log(['asked', new Date(atMs).toISOString(), author, address, lookAlike.suggestion].join('\t'));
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

function printAsked(label: string, isAsked: (doubts: Doubts) => boolean): void {
  const rate = formatRate(checks.filter(({ all }) => isAsked(all)).length, checks.length);
  const needlessRate = formatRate(
    checks.filter(({ needless }) => isAsked(needless)).length,
    checks.filter(({ hasMistake }) => !hasMistake).length,
  );
  console.log(`${rate}\tneedless: ${needlessRate}\tmessages with ${label}`);
}

printAsked('a first contact', ({ hasFirstContact }) => hasFirstContact);
printAsked('a look-alike', ({ hasLookAlike }) => hasLookAlike);
printAsked(
  `a new list of more than ${VISIBLE_RECIPIENTS_DEFAULT}`,
  ({ listLength }) => listLength > VISIBLE_RECIPIENTS_DEFAULT,
);
for (const limit of LIMITS)
  printAsked(
    `a look-alike or a new list of more than ${limit}${limit === VISIBLE_RECIPIENTS_DEFAULT ? ' (the default)' : ''}`,
    ({ hasLookAlike, listLength }) => hasLookAlike || listLength > limit,
  );
console.log(`${formatRate(errors.caught, errors.injected)}\terrors caught`);
console.log(`${formatRate(errors.corrected, errors.injected)}\terrors with the right suggestion`);
