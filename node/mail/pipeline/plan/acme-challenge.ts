/**
 * Answers an ACME challenge message (RFC 8823 §3.1) on behalf of the user, who sees neither the challenge nor the
 * response.
 *
 * This happens only if an order is waiting for it and the sender is authenticated as the CA. Otherwise it is an
 * ordinary message.
 */

import { addressKey } from '#domain/formats/address/address.ts';
import { parseAddressList } from '#domain/formats/address/address-list.ts';
import { firstValue, type Header, parseHeader } from '#domain/formats/mime/header.ts';
import { buildChallengeResponse, parseChallengeToken } from '#domain/mail/acme-challenge.ts';
import { restoreHeader } from '#domain/mail/headers/header-restoration.ts';
import type { DecryptedMail, MessageVersion, OutgoingNotice } from '#domain/mail/stages.ts';
import type { RecipientPlan } from '#domain/policy/planning/plan.ts';
import { buildNoticeMessageId, type PipelinePorts } from '#node/mail/pipeline/contracts/ports.ts';
import { checkDkim } from './challenge-dkim.ts';

const SIZE_BYTES_MAX = 256 * 1024; // A challenge has only a short explanatory text.

interface ChallengeOutcome {
  readonly plans: readonly RecipientPlan[];
  readonly notices: readonly OutgoingNotice[];
}

export async function respondToChallenge(
  message: DecryptedMail,
  plans: readonly RecipientPlan[],
  ports: PipelinePorts,
): Promise<ChallengeOutcome> {
  const unchanged = { plans, notices: [] };
  if (message.facts.zone !== 'outside' || message.from === null || message.octets.sizeBytes > SIZE_BYTES_MAX)
    return unchanged;
  const plan = findSoleAddresseePlan(message, plans);
  const token = plan ? parseChallengeToken(effectiveHeader(message, plan.recipient)) : null;
  if (!plan || token === null) return unchanged;
  const challenge = { address: plan.recipient, from: message.from };
  if (!(await ports.callMain('challengeExpected', challenge))) return unchanged;
  const problem = findSignedHeader(message, plan.recipient)
    ? null
    : await checkDkim(message, message.from, ports);
  const { spoolId } = message.header;
  const { response } = await ports.callMain('challengeResponse', { ...challenge, token, spoolId, problem });
  const updatePlan = (change: Partial<RecipientPlan>, reason: string): readonly RecipientPlan[] =>
    plans.map((candidate) =>
      candidate === plan ? { ...candidate, ...change, reasons: [...candidate.reasons, reason] } : candidate,
    );
  if (problem !== null) {
    return { ...unchanged, plans: updatePlan({}, `ACME challenge from a CA, not answered: ${problem}`) };
  }
  const notices = response === null ? [] : [buildResponse(message, plan.recipient, response, ports)];
  const reason =
    response === null ? 'ACME challenge from a CA, already answered' : 'ACME challenge from a CA';
  return { plans: updatePlan({ copies: [], end: { kind: 'deleted' } }, reason), notices };
}

/** The plan of the only address in To. Recipients share versions, so each header is parsed once. */
function findSoleAddresseePlan(
  message: DecryptedMail,
  plans: readonly RecipientPlan[],
): RecipientPlan | undefined {
  const soleAddressees = new Map<MessageVersion | undefined, string | null>();
  return plans.find(({ recipient }) => {
    const version = message.versions.get(recipient);
    if (!soleAddressees.has(version))
      soleAddressees.set(version, parseSingleAddress(firstValue(effectiveHeader(message, recipient), 'to')));
    return addressKey(recipient) === soleAddressees.get(version);
  });
}

/** The header, if an S/MIME signature protects it; otherwise null. */
function findSignedHeader(message: DecryptedMail, recipient: string): Header | null {
  const version = message.versions.get(recipient);
  if (version?.verdict.signature !== 'valid') return null;
  const { entity, verdict } = version;
  if (version.isUnwrapped) return version.coversHeader ? entity.header : null;
  const [content] = entity.children; // A clear signature stays in the message.
  if (entity.contentType.value !== 'multipart/signed' || !content) return null;
  const { scheme, fields } = restoreHeader(message.entity.header, content, verdict.signer?.addresses ?? []);
  return scheme === 'hp' || scheme === 'wrapped' ? parseHeader(fields, 0) : null;
}

const effectiveHeader = (message: DecryptedMail, recipient: string): Header =>
  findSignedHeader(message, recipient) ?? message.entity.header;

function parseSingleAddress(value: string | null): string | null {
  const list = parseAddressList(value ?? '');
  return list.ok && list.mailboxes.length === 1 ? addressKey(list.mailboxes[0]!.address.text) : null;
}

/** RFC 8823 §3.2 */
function buildResponse(
  message: DecryptedMail,
  user: string,
  response: string,
  ports: PipelinePorts,
): OutgoingNotice {
  const header = effectiveHeader(message, user);
  const to = parseSingleAddress(firstValue(header, 'reply-to')) ?? message.from!;
  const chunks = buildChallengeResponse({
    original: header,
    from: user,
    to,
    response,
    nowMs: message.header.session.receivedAtMs,
    messageId: buildNoticeMessageId(message, [response], ports),
  });
  return { key: 'challenge', kind: 'notice', sender: user, to, zone: 'outside', chunks };
}
