/** Checks the certificate policies along a path (RFC 5280 §6.1), leaf first and trust anchor last. */
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import type { X509Certificate } from './certificate.ts';

/** The policy constraints on the remaining certificates, with counters as in RFC 5280 §6.1.2. */
interface PolicyState {
  /** The policies that are still valid, mapped to the names that the next certificate must use. Null if none are left. */
  readonly valid: ReadonlySet<string> | null;
  readonly explicitPolicy: number;
  readonly policyMapping: number;
  readonly inhibitAny: number;
}

/** Whether the path satisfies its own policy constraints. The anchor is not included. */
export function satisfiesPolicies(path: readonly X509Certificate[]): boolean {
  const certificates = path.slice(0, -1).reverse();
  const pathLength = certificates.length;
  const initialCount = pathLength + 1;
  let state: PolicyState = {
    valid: new Set([OID.anyPolicy]),
    explicitPolicy: initialCount,
    policyMapping: initialCount,
    inhibitAny: initialCount,
  };
  for (const [index, certificate] of certificates.entries()) {
    const isLast = index === pathLength - 1;
    state = { ...state, valid: narrowPolicies(certificate, state, { isLast }) };
    if (state.explicitPolicy === 0 && state.valid === null) return false;
    if (isLast) break;
    if (mapsAnyPolicy(certificate)) return false;
    state = prepareNext(certificate, state);
  }
  const leaf = certificates.at(-1);
  // §6.1.5 a, b: a requirement that takes effect after the last CA applies to the leaf, which may also impose one
  // itself.
  const isRequired = leaf?.extensions.policyConstraints?.requireExplicitPolicy === 0;
  return !(isRequired || state.explicitPolicy <= 1) || state.valid !== null;
}

/** §6.1.3 d–f: the policies that are still valid after this certificate. */
function narrowPolicies(
  certificate: X509Certificate,
  { valid, inhibitAny }: PolicyState,
  { isLast }: { readonly isLast: boolean },
): PolicyState['valid'] {
  const { policies } = certificate.extensions;
  if (policies.length === 0 || valid === null) return null;
  const anyPolicyWasValid = valid.has(OID.anyPolicy);
  const anyPolicyApplies =
    policies.includes(OID.anyPolicy) && (inhibitAny > 0 || (!isLast && certificate.isSelfIssued));
  const next = new Set(anyPolicyApplies ? valid : []);
  for (const policy of policies) {
    if (policy !== OID.anyPolicy && (anyPolicyWasValid || valid.has(policy))) next.add(policy);
  }
  return next.size > 0 ? next : null;
}

/** §6.1.4 a forbids this. */
const mapsAnyPolicy = ({ extensions }: X509Certificate): boolean =>
  extensions.policyMappings.some(({ from, to }) => from === OID.anyPolicy || to === OID.anyPolicy);

/** §6.1.4 b, h–j */
function prepareNext(certificate: X509Certificate, state: PolicyState): PolicyState {
  const { policyConstraints, inhibitAnyPolicy } = certificate.extensions;
  const countDown = (count: number, limit: number | null | undefined): number => {
    const remaining = certificate.isSelfIssued ? count : Math.max(0, count - 1);
    return Math.min(remaining, limit ?? remaining);
  };
  return {
    valid: mapPolicies(certificate, state),
    explicitPolicy: countDown(state.explicitPolicy, policyConstraints?.requireExplicitPolicy),
    policyMapping: countDown(state.policyMapping, policyConstraints?.inhibitPolicyMapping),
    inhibitAny: countDown(state.inhibitAny, inhibitAnyPolicy),
  };
}

/** Where mapping is inhibited, a mapped policy is dropped. */
function mapPolicies(
  { extensions }: X509Certificate,
  { valid, policyMapping }: PolicyState,
): PolicyState['valid'] {
  const mappings = extensions.policyMappings;
  if (valid === null || mappings.length === 0) return valid;
  const next = new Set(valid);
  for (const { from } of mappings) next.delete(from);
  if (policyMapping > 0) {
    for (const { from, to } of mappings) {
      if (valid.has(from) || valid.has(OID.anyPolicy)) next.add(to);
    }
  }
  return next.size > 0 ? next : null;
}
