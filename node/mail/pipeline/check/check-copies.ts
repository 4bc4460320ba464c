/**
 * The last check between every plan and the queue. It builds the queue entries of the finished copies, and compares what
 * they really are with each recipient's floor (domain/policy/planning/floor.ts) and with the plan. It finds a shortfall only
 * if an earlier stage has a bug.
 */

import { decodeSubject } from '#domain/formats/mime/subject.ts';
import type { AddressedMail, OutgoingMail } from '#domain/mail/stages.ts';
import { type Floor, findShortfall } from '#domain/policy/planning/floor.ts';
import type { Copy, RecipientPlan } from '#domain/policy/planning/plan.ts';
import { meetsMinimum, minimumsOf } from '#domain/policy/planning/protection-order.ts';
import { belowFloorReason, type ShortfallCause } from '#domain/policy/planning/quarantine-reason.ts';
import type { OutgoingCopy } from '#node/mail/dkim/outgoing-copy.ts';
import { findLinkableFiles } from '#node/mail/pipeline/content/linkable-files.ts';
import type { CheckedCopy } from '#node/mail/pipeline/contracts/checked-mail.ts';
import type { PipelinePorts } from '#node/mail/pipeline/contracts/ports.ts';
import type { RewrittenMail } from '#node/mail/pipeline/contracts/rewritten-mail.ts';
import { createEntryBuilder } from '#node/mail/pipeline/enqueue/copy-entries.ts';
import { type InspectedProtection, inspectEntry, NOT_PROTECTED } from './inspect-entry.ts';
import { PrefixReader } from './prefix-reader.ts';

type Message = AddressedMail & Pick<RewrittenMail, 'keyFiles'>;

/** `shortfalls` has a quarantine reason for each recipient who is affected. The others' copies must then be made again. */
export type CheckResult =
  { readonly checked: readonly CheckedCopy[] } | { readonly shortfalls: ReadonlyMap<string, string> };

interface InspectedEntry {
  readonly entry: OutgoingCopy;
  readonly protection: InspectedProtection;
}

export function checkCopies(
  message: Message,
  outgoing: readonly OutgoingMail[],
  ports: PipelinePorts,
): CheckResult {
  const buildEntries = createEntryBuilder(message, ports);
  const plans = new Map(message.plans.map((plan) => [plan.recipient, plan]));
  const mailboxIndexes = new Set(outgoing.filter(({ mailbox }) => mailbox).map(({ index }) => index));
  const checked: CheckedCopy[] = [];
  const shortfalls = new Map<string, string>();
  for (const copy of outgoing) {
    const inspected = buildEntries(copy).map((entry) => inspect(entry, copy, message));
    const isDeliveredAsPlanned = hasPlannedDestinations(copy, inspected, plans);
    for (const recipient of copy.originalRecipients) {
      const plan = plans.get(recipient);
      const planned = plan?.copies[copy.pass];
      const floor = message.floors.get(recipient);
      let cause: ShortfallCause | undefined = floor ? 'rule' : 'unknown';
      if (floor && plan && planned && isDeliveredAsPlanned) {
        const linksFiles = planned.linksFiles && hasLinkedFiles(copy, inspected, mailboxIndexes, message);
        const actual = inspected.map(({ protection }) => withInspected(planned, protection, linksFiles));
        cause = findCause(floor, plan, copy.pass, actual);
      }
      if (cause && !shortfalls.has(recipient)) shortfalls.set(recipient, belowFloorReason(cause));
    }
    const entries = inspected.map(({ entry }) => entry);
    checked.push({ ...copy, chunks: entries[0]?.chunks ?? [], entries });
  }
  return shortfalls.size > 0 ? { shortfalls } : { checked };
}

/** A copy that claims no protection counts as unprotected without being read, even if its sender has encrypted it. */
function inspect(
  entry: OutgoingCopy,
  { copy, version }: OutgoingMail,
  { automatic, entity }: Message,
): InspectedEntry {
  const { encrypt, stripping } = copy.protection;
  if (encrypt === null && !stripping) return { entry, protection: NOT_PROTECTED };
  const reader = new PrefixReader(entry.chunks);
  const protection = inspectEntry(entry, reader, {
    subject: decodeSubject(version.entity.header),
    header: entity.header,
    addedFields: copy.headerEdits.flatMap((edit) =>
      edit.kind === 'add' ? { key: edit.name.toLowerCase(), value: edit.value } : [],
    ),
    automatic,
  });
  // The entries for several webmail servers share their chunks, which can be read repeatedly.
  return { entry: entry.header.webmail ? entry : { ...entry, chunks: reader.rewind() }, protection };
}

/** Whether the copy has queue entries, and each of them is for exactly the addresses that the plans name. */
function hasPlannedDestinations(
  { originalRecipients, pass }: OutgoingMail,
  inspected: readonly InspectedEntry[],
  plans: ReadonlyMap<string, RecipientPlan>,
): boolean {
  const planned = new Set(originalRecipients.map((address) => plans.get(address)?.copies[pass]?.deliverTo));
  const hasPlannedEnvelope = ({ entry }: InspectedEntry): boolean => {
    const addresses = new Set(entry.header.envelope.recipients.map(({ address }) => address));
    return addresses.symmetricDifference(planned).size === 0;
  };
  return inspected.length > 0 && inspected.every(hasPlannedEnvelope);
}

/** The attachments may be only in a sealed mailbox copy. A message may also have none that can be linked. */
function hasLinkedFiles(
  { mailbox, mailboxCopyIndex, version }: OutgoingMail,
  inspected: readonly InspectedEntry[],
  mailboxIndexes: ReadonlySet<number>,
  { keyFiles }: Message,
): boolean {
  if (mailbox) return inspected.every(({ protection }) => protection.encrypt === 'webmail');
  if (mailboxCopyIndex !== undefined) return mailboxIndexes.has(mailboxCopyIndex);
  return findLinkableFiles(version.entity, keyFiles).length === 0;
}

const withInspected = (
  planned: Copy,
  inspected: InspectedProtection,
  linksFiles: boolean | undefined,
): Copy => ({
  ...planned,
  protection: { ...planned.protection, ...inspected },
  linksFiles: linksFiles || undefined,
});

/** Each of `actual` takes the place of the plan's copy number `pass`. The floor may depend on the plan's other copies. */
function findCause(
  floor: Floor,
  plan: RecipientPlan,
  pass: number,
  actual: readonly Copy[],
): ShortfallCause | undefined {
  for (const copy of actual) {
    const shortfall = findShortfall(floor, { ...plan, copies: plan.copies.with(pass, copy) });
    if (shortfall) return shortfall.source;
    if (!isAsPlanned(copy, plan.copies[pass]!)) return 'rule';
  }
  return undefined;
}

/** The TLS level and the removal of quotes are compared separately, because the ranking of protections ignores both. */
const isAsPlanned = (copy: Copy, planned: Copy): boolean =>
  minimumsOf(planned).every((minimum) => meetsMinimum(copy, minimum)) &&
  (copy.protection.encrypt !== 'tls' || copy.protection.tlsLevel === planned.protection.tlsLevel) &&
  (copy.protection.stripping !== undefined || planned.protection.stripping === undefined);
