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
import type { MimeEntity } from '#domain/formats/mime/tree.ts';
import { buildChallengeResponse, parseChallengeToken } from '#domain/mail/acme-challenge.ts';
import { restoreHeader } from '#domain/mail/headers/header-restoration.ts';
import type { DecryptedMail, MessageVersion, OutgoingNotice } from '#domain/mail/stages.ts';
import type { RecipientPlan } from '#domain/policy/planning/plan.ts';
import type { PipelinePorts } from '#node/mail/pipeline/contracts/ports.ts';
import { buildNoticeMessageId } from '#node/mail/pipeline/contracts/ports.ts';
import { createFetchClient } from '#node/platform/fetch/client.ts';
import type { FetchPort } from '#node/platform/fetch/port.ts';

const DNS_TYPE_TXT = 16;
const DNS_TIMEOUT_MS = 10_000;

const REQUIRED_FIELDS = new Set(
  `from sender reply-to to cc subject date in-reply-to references message-id auto-submitted content-type
  content-transfer-encoding`.split(/\s+/),
);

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

async function checkDkim(message: DecryptedMail, from: string, ports: PipelinePorts): Promise<string | null> {
  const fetch = createFetchClient(ports.settings.layout);
  try {
    return await findDkimProblem(Buffer.concat([...message.octets.chunks()]), message.entity, from, fetch);
  } finally {
    fetch.close();
  }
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

/**
 * Checks the DKIM signature (RFC 6376) as RFC 8823 §3.1, item 6, requires: made by exactly the From domain, and
 * covering every relevant field. Returns null if it passes, otherwise the reason for operators.
 */
async function findDkimProblem(
  message: Uint8Array,
  { header }: MimeEntity,
  from: string,
  fetch: Pick<FetchPort, 'lookUpDns'>,
): Promise<string | null> {
  // Absent fields need not be signed: an added one would be detected as unsigned.
  const fieldsToCover = header.fields.map(({ key }) => key).filter((key) => REQUIRED_FIELDS.has(key));
  if (new Set(fieldsToCover).size !== fieldsToCover.length) return 'it has a duplicate header field';
  const { dkimVerify } = await import('mailauth/lib/dkim/verify.js'); // Large, and rarely needed.
  const { results } = await dkimVerify(Buffer.from(message), {
    strict: true,
    resolver: async (name) => {
      const result = await fetch.lookUpDns({ name, type: DNS_TYPE_TXT, timeoutMs: DNS_TIMEOUT_MS });
      if (result.kind === 'ok') return result.records.map((text) => [Buffer.from(text).toString('latin1')]);
      throw new Error(result.detail);
    },
  });
  const domain = from.slice(from.lastIndexOf('@') + 1).toLowerCase();
  const aligned = results.filter(({ signingDomain }) => signingDomain?.toLowerCase() === domain);
  if (aligned.length === 0) return `it has no DKIM signature from ${domain}`;
  const passing = aligned.filter(({ status }) => status.result === 'pass');
  if (passing.length === 0)
    return `its DKIM signature is invalid: ${aligned[0]?.status.comment ?? 'it does not verify'}`;
  const coversAll = passing.some(({ signingHeaders }) => {
    const signed = new Set((signingHeaders?.keys ?? '').toLowerCase().split(/:\s*/));
    return fieldsToCover.every((key) => signed.has(key));
  });
  return coversAll ? null : 'its DKIM signature does not cover all required fields';
}
