/** `sealgate hsm trust` and `distrust`: the security officer decides to which other tokens this one may pass keys. */
import { createPublicKey } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { type GatewayToken, isSameToken } from '#domain/cluster/master-key-store.ts';
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { CommandFailed } from '#node/admin/client/admin-client.ts';
import { keyFingerprint, parseFingerprint } from '#node/pki/hsm/key-fingerprint.ts';
import type { FoundToken } from '#node/pki/hsm/thread/inspect-token.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { type CommandContext, command, optionalArg, UsageError, variadicArg } from '../core/command.ts';
import { align, type Lines, render } from '../core/output.ts';
import { promptSecret } from '../core/prompt.ts';
import { asTokenOwner, findToken, requireHsmSettings } from './hsm-access.ts';
import { awaitMemberTokens, type MemberToken } from './hsm-member-tokens.ts';

const OFFICER_PIN_NOTE = "Prompts for the security officer's PIN.";

export const trustCommand = command({
  summary: "Let this token pass keys to the other gateways' tokens, or to the token that has this key",
  details: `Shows their fingerprints, to compare with \`sealgate hsm status\` on those gateways. ${OFFICER_PIN_NOTE}`,
  args: { source: optionalArg('FILE|KEY') },
  run: (context, { source }) => (source === undefined ? trustMembers(context) : trustOneKey(context, source)),
});

export const distrustCommand = command({
  summary: 'Stop trusting a key, given by its SHA-256, a file or the key itself',
  details: OFFICER_PIN_NOTE,
  args: { parts: variadicArg('FINGERPRINT') },
  async run({ settings, print }, { parts }) {
    requireHsmSettings(settings);
    const sha256 = parseFingerprint(parts.join('')) ?? keyFingerprint(readPublicKey(parts.join(' ')));
    const wasTrusted = await asSecurityOfficer(
      settings,
      `SHA-256 of the key: ${sha256}`,
      ({ distrustKey }, token, pin) => distrustKey(token, pin, sha256),
    );
    if (!wasTrusted)
      throw new CommandFailed('The token does not trust this key: see `sealgate hsm trusted`.');
    print(
      { trusted: false },
      'The token no longer trusts this key. The other token keeps the keys that it has already received.',
    );
  },
});

async function trustOneKey({ settings, print }: CommandContext, source: string): Promise<boolean> {
  requireHsmSettings(settings);
  const key = readPublicKey(source);
  const { isNew, wrappingLimit } = await asSecurityOfficer(
    settings,
    `SHA-256 of the key: ${keyFingerprint(key)}`,
    ({ trustKey }, token, pin) => trustKey(token, pin, key),
  );
  print(
    { trusted: true, isNew, wrappingLimit },
    isNew ? 'The token trusts this key.' : 'The token already trusts this key.',
    formatWrappingLimit(wrappingLimit),
  );
  return true;
}

const formatWrappingLimit = (limit: string | null): Lines =>
  limit && `!  It cannot replicate private keys: ${limit}`;

interface Candidate {
  readonly node: string;
  readonly name: string;
  readonly token: GatewayToken;
}

export interface TrustPlan {
  readonly candidates: readonly Candidate[];
  /** Why a member's token cannot be trusted. */
  readonly problems: readonly string[];
}

/** A token that this gateway shares needs no trust. One that cannot protect keys, or whose gateway is being replaced, is never trusted. */
export function planTrust(members: readonly MemberToken[]): TrustPlan {
  const own = members.find(({ isSelf }) => isSelf)?.token;
  const candidates: Candidate[] = [];
  const problems: string[] = [];
  for (const { node, name, token } of members.filter((item) => !item.isSelf && !item.isBeingReplaced)) {
    if (!token) problems.push(`${name} has not published a token: run \`sealgate hsm setup\` there first`);
    else if (own && isSameToken(own, token)) continue;
    else if (token.lacks?.to === 'seal')
      problems.push(`the token of ${name} cannot protect keys, because it lacks ${token.lacks.mechanism}`);
    else candidates.push({ node, name, token });
  }
  return { candidates, problems };
}

const wrappingKeyOf = ({ token }: Candidate): Uint8Array => fromBase64Url(token.wrappingKey);

async function trustMembers(context: CommandContext): Promise<boolean> {
  const { settings, print } = context;
  requireHsmSettings(settings);
  // A gateway that has just joined is about to publish its token.
  const members = await awaitMemberTokens(context, (all) =>
    all.every(({ token, isBeingReplaced }) => token !== undefined || isBeingReplaced),
  );
  const { candidates, problems } = planTrust(members);
  const trusted = candidates.map((item) => ({
    gateway: item.name,
    sha256: keyFingerprint(wrappingKeyOf(item)),
  }));
  const self = members.find(({ isSelf }) => isSelf)?.node ?? '';
  const awaiting = candidates.filter(({ token }) => !token.trusts.includes(self));
  const wrappingLimit = candidates.length > 0 ? await trustCandidates(context, candidates, trusted) : null;
  print(
    { trusted, problems, wrappingLimit },
    trusted.map(({ gateway }) => `The token trusts that of ${gateway}.`),
    formatWrappingLimit(wrappingLimit),
    problems.map((problem) => `!  ${problem}`),
    awaiting.map(({ name }) => `Now run sealgate hsm trust on ${name}.`),
    members.length === 1 && 'This gateway is the only one of its cluster, so no trust is needed yet.',
    members.length > 1 &&
      trusted.length + problems.length === 0 &&
      'No other gateway has a token of its own, so no trust is needed.',
  );
  return problems.length === 0;
}

/** Returns why the token cannot replicate private keys, or null. */
async function trustCandidates(
  context: CommandContext,
  candidates: readonly Candidate[],
  fingerprints: readonly { gateway: string; sha256: string }[],
): Promise<string | null> {
  const comparison = [
    align([
      ['gateway', 'SHA-256 of its wrapping key'],
      ...fingerprints.map(({ gateway, sha256 }) => [gateway, sha256]),
    ]),
    'Compare each with what `sealgate hsm setup` or `sealgate hsm status` prints on that gateway.',
    'Enter the PIN only if they match: a trusted token receives your keys.',
  ];
  const results = await asSecurityOfficer(context.settings, comparison, ({ trustKey }, token, pin) =>
    candidates.map((candidate) => trustKey(token, pin, wrappingKeyOf(candidate))),
  );
  await awaitMemberTokens(context, (all) => isTrustPublished(all, candidates));
  return results.find(({ wrappingLimit }) => wrappingLimit !== null)?.wrappingLimit ?? null;
}

/** Whether the event log shows the new trust, which the next command, such as `hsm move-in`, relies on. */
const isTrustPublished = (members: readonly MemberToken[], candidates: readonly Candidate[]): boolean =>
  members.some(({ isSelf, token }) => isSelf && candidates.every(({ node }) => token?.trusts.includes(node)));

/** Accepts a file, or a SubjectPublicKeyInfo in Base64. Returns the latter as DER. */
function readPublicKey(source: string): Buffer {
  const content = existsSync(source) ? readFileSync(source) : Buffer.from(source, 'base64');
  try {
    const key = content.includes('-----BEGIN')
      ? createPublicKey(content)
      : createPublicKey({ key: content, type: 'spki', format: 'der' });
    return key.export({ type: 'spki', format: 'der' });
  } catch {
    throw new UsageError(`${source}: neither a public key nor a file that contains one`);
  }
}

const loadOfficerOperations = () => import('#node/pki/hsm/thread/trust-key.ts'); // Its optional dependency may be missing.

/** Shows the keys concerned, then prompts for the security officer's PIN. */
async function asSecurityOfficer<Result>(
  settings: Settings,
  keys: Lines,
  action: (
    officer: Awaited<ReturnType<typeof loadOfficerOperations>>,
    token: FoundToken,
    pin: string,
  ) => Result,
): Promise<Result> {
  const { module, token: name } = requireHsmSettings(settings);
  const token = await findToken(settings, module, name);
  const officer = await loadOfficerOperations();
  console.error(render(keys));
  const pin = await promptSecret('PIN of the security officer');
  return asTokenOwner(settings, token, () => action(officer, token, pin));
}
