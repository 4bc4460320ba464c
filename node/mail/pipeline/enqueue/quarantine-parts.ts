/** Quarantines the parts of a message that must wait, each with the header that its release needs. */

import type { EnvelopeRecipient, SpoolHeader } from '#domain/formats/smtp/envelope.ts';
import { relevantFindings } from '#domain/mail/quarantine/quarantine-finding.ts';
import type { ProtectedMail, QuarantinedRecipient } from '#domain/mail/stages.ts';
import { parseQuarantineReason } from '#domain/policy/planning/quarantine-reason.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { type QuarantineReason, writeToQuarantine } from './quarantine.ts';

/** Returns the ids of the quarantine entries. Idempotent, and durable once it resolves. */
export async function quarantineParts(message: ProtectedMail, layout: Layout): Promise<Set<string>> {
  const holdIds = new Set<string>();
  for (const { recipients, decideAgain, ...reason } of groupByQuarantineReason(message)) {
    const header = withRedecision(withTlsRetry(withNotified(message), reason), decideAgain);
    const { holdId } = await writeToQuarantine(layout, header, message.octets, recipients, reason);
    holdIds.add(holdId);
  }
  return holdIds;
}

/** Records the notices sent now, so that they are not repeated when the message is released. */
export function withNotified({ header, notices }: ProtectedMail): SpoolHeader {
  const alreadyNotified = header.told ?? []; // legacy name
  const notified = new Set([...alreadyNotified, ...notices.flatMap((notice) => notice.ruleNotices ?? [])]);
  return notified.size === 0 ? header : { ...header, told: [...notified] }; // legacy name
}

/** If TLS has failed and no method is left, a release tries it again: the recipient's server may have been repaired. */
function withTlsRetry(header: SpoolHeader, { reason }: QuarantineReason): SpoolHeader {
  const { tlsFailure, tlsRetries = 0, ...rest } = header;
  const lacksMethod = tlsFailure !== undefined && parseQuarantineReason(reason) === 'recipient-key-missing';
  return lacksMethod ? { ...rest, tlsRetries: tlsRetries + 1 } : header;
}

function withRedecision(header: SpoolHeader, decideAgain: QuarantinedRecipient['decideAgain']): SpoolHeader {
  if (!decideAgain) return header;
  const { pastRules = [], redecisions = 0 } = header;
  const { pastRule } = decideAgain;
  const change =
    pastRule === undefined ? { redecisions: redecisions + 1 } : { pastRules: [...pastRules, pastRule] };
  return { ...header, ...change, releasedAtMs: Date.now() };
}

type QuarantineGroup = QuarantineReason &
  Pick<QuarantinedRecipient, 'decideAgain'> & { recipients: EnvelopeRecipient[] };

/** Recipients who wait for the same thing share one file, so that a large message is not stored once for each. */
function groupByQuarantineReason(message: ProtectedMail): QuarantineGroup[] {
  const groups = new Map<string, QuarantineGroup>();
  const plans = new Map(
    message.quarantined.length > 0 ? message.plans.map((plan) => [plan.recipient, plan]) : [],
  );
  for (const { recipient, ...quarantine } of message.quarantined) {
    const plan = plans.get(recipient.address);
    const quarantineReason = { ...quarantine, findings: plan ? relevantFindings(plan) : [] };
    // Each organisation manages its own part separately.
    const organisation = message.recipientFacts.get(recipient.address)?.organisation;
    const key = JSON.stringify([quarantineReason, organisation]);
    const group = groups.get(key) ?? {
      ...quarantineReason,
      organisation,
      recipients: [] as EnvelopeRecipient[],
    };
    groups.set(key, group);
    group.recipients.push(recipient);
  }
  return [...groups.values()];
}
