/** Removes erased addresses from diverged events, with their keys and passwords. Pure. */
import { canonicalJson, parseCanonicalJson } from '#domain/kernel/canonical-json.ts';
import { HOLD_KINDS, REMOVAL_KINDS } from '#domain/mail/message-actions.ts';
import { ACCOUNT_OPENED, PASSWORD_RESET } from '#domain/partners/webmail/webmail-account.ts';
import { mapStrings, replaceAddresses, someString } from '#domain/users/erasure/mentions.ts';
import {
  isPseudonym,
  type Pseudonym,
  PseudonymIndex,
  pseudonymFor,
} from '#domain/users/erasure/pseudonym.ts';
import { BLANK_CERTIFICATE, type Payload } from '#domain/users/erasure/redact-record.ts';
import {
  DATA_KEY_PREFIX,
  type DivergedEvent,
  type DivergedEvents,
  listDataKeyNames,
} from '#node/storage/ledger/diverged-events.ts';

/** The fields that the merge needs from an erased address's events, besides the time. */
const KEPT_FIELDS: Readonly<Record<string, readonly string[]>> = {
  CertificateRevoked: ['reason'],
  KeyRevoked: ['reason'],
  [ACCOUNT_OPENED]: ['address', 'name', 'suffix'],
  ...Object.fromEntries(
    [...REMOVAL_KINDS, ...HOLD_KINDS].map((kind) => [
      kind,
      ['part', 'sender', 'recipients', 'act', 'domain', 'mails'],
    ]),
  ),
};

/** Returns null if nothing has to be removed. */
export function redactDivergedEvents(
  diverged: DivergedEvents,
  erasures: readonly Pseudonym[],
): DivergedEvents | null {
  if (erasures.length === 0) return null;
  const index = new PseudonymIndex(erasures);
  // A subaddress with keys or passwords of its own needs its own erasure.
  const inUse = new Set(
    [...listDataKeyNames(diverged.events)].map((name) => name.replace(/^data-key\/\w+\/|#offline-\w+$/g, '')),
  );
  const replace = (text: string): string =>
    replaceAddresses(text, (address) => {
      const [erasure] = inUse.has(address)
        ? index.findByAddress(address)
        : index.findByAddressOrBase(address);
      return erasure ? pseudonymFor(erasure, address) : null;
    });
  const events = diverged.events.map((event) => redactEvent(event, replace));
  if (events.every((event, i) => event === diverged.events[i])) return null;
  const needed = listDataKeyNames(events);
  const vault = Object.entries(diverged.vault).filter(
    ([name]) => !name.startsWith(DATA_KEY_PREFIX) || needed.has(name),
  );
  return { ...diverged, events, vault: Object.fromEntries(vault) };
}

/** Returns the same object if there is nothing to remove. */
function redactEvent(event: DivergedEvent, replace: (text: string) => string): DivergedEvent {
  const payload = parseCanonicalJson(event.payload) as Payload;
  const isMentionedIn = (value: unknown): boolean => someString(value, (text) => replace(text) !== text);
  if (!isMentionedIn([event.stream, event.actor, event.reason, event.owners, payload])) return event;
  const stream = replace(event.stream);
  const owners = event.owners.map(replace);
  const isErased =
    event.isErased || stream !== event.stream || (owners.length > 0 && owners.every(isPseudonym));
  // Erasures have no digests for names, so free text is removed entirely. Another user's key or mailbox stays usable.
  const isNeeded = !isErased && (owners.length > 0 || [ACCOUNT_OPENED, PASSWORD_RESET].includes(event.kind));
  const kept =
    isNeeded || !(isErased || isMentionedIn(payload)) ? payload : removeContents(event.kind, payload);
  return {
    ...event,
    stream,
    actor: replace(event.actor),
    reason: '',
    payload: canonicalJson(mapStrings(kept, replace)),
    owners,
    isErased: isErased || kept !== payload,
  };
}

function removeContents(kind: string, payload: Payload): Payload {
  // The CA must account for every certificate that it issued.
  if (kind === 'CertificateIssued') return { ...payload, ...BLANK_CERTIFICATE };
  const fields = ['at', ...(KEPT_FIELDS[kind] ?? [])];
  return Object.fromEntries(Object.entries(payload).filter(([name]) => fields.includes(name)));
}
