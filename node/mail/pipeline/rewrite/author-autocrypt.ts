/** Builds the Autocrypt field of an outgoing message. */

import { buildAutocryptField } from '#domain/mail/headers/autocrypt.ts';
import type { PlannedMail } from '#domain/mail/stages.ts';
import { detectProtection } from '#domain/mail/structure/protection-kind.ts';
import type { Protection, RecipientPlan } from '#domain/policy/planning/plan.ts';
import { getMinimalKey } from '#node/formats/crypto/openpgp/lazy-keys.ts';
import type { PipelinePorts } from '#node/mail/pipeline/contracts/ports.ts';

/**
 * Returns null unless the author may sign as From, because the field applies to that address alone. `knownKey` is its key
 * when the message was classified. A message that uses the key may create, renew or replace it, and carries the result.
 */
export async function buildAuthorAutocrypt(
  message: PlannedMail,
  knownKey: Uint8Array | null,
  { callMain }: Pick<PipelinePorts, 'callMain'>,
): Promise<Uint8Array | null> {
  const { from, plans, facts } = message;
  const address = facts.mismatchedFrom === undefined ? facts.author : facts.fromSigners?.openpgp;
  if (!address || from === null || usesClientKey(message)) return null;
  const usage = findKeyUsage(plans, address === facts.author);
  const keys = usage && (await callMain('signingKeys', { address, method: 'openpgp', ...usage }));
  const publicKey = keys?.openpgp?.publicKey ?? knownKey;
  // A domain key does not name the author, and yields no field.
  const minimalKey = publicKey && (await getMinimalKey(publicKey, from, Date.now()));
  return minimalKey && buildAutocryptField(from, minimalKey);
}

/** The author's mail client has its own OpenPGP key, which the gateway's must not replace at the recipient. */
const usesClientKey = ({ facts, octets, entity }: PlannedMail): boolean =>
  facts.isOpenPgpMessage === true || detectProtection(octets, entity)?.technology === 'openpgp';

/** How the message asks for the OpenPGP key; null if it is neither signed with it nor has it attached. */
function findKeyUsage(
  plans: readonly RecipientPlan[],
  isAuthorKey: boolean,
): Pick<Protection, 'signAs'> | null {
  const copies = plans.flatMap((plan) => plan.copies);
  const modes = copies
    .filter(({ protection }) => protection.sign === 'openpgp')
    .map(({ protection }) => protection.signAs);
  const isAttached = isAuthorKey && copies.some(({ keys }) => keys?.includes('openpgp'));
  if (modes.includes(undefined) || isAttached) return {};
  return modes.includes('domain-if-needed') ? { signAs: 'domain-if-needed' } : null;
}
