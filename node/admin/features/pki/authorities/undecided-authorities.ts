/** Authorities that vouched for signed mail and that nobody has decided on, as all gateways have seen them. */
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { importCertificate } from '#node/admin/features/pki/certificates/import-certificate.ts';
import { trustCertificate } from '#node/admin/features/pki/certificates/trust-certificate.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { awaitReadModels } from '#node/admin/server/api/service-deps.ts';
import { resolveShortId } from '#node/admin/server/api/short-id.ts';
import { readCertificate } from '#node/formats/crypto/x509/certificate.ts';
import { factsOfCertificate } from '#node/formats/crypto/x509/certificate-facts.ts';
import type { SeenAuthority } from '#node/pki/validation/untrusted-authorities.ts';
import type { AuthoritiesDeps } from './authorities-deps.ts';
import type { UndecidedAuthority } from './authorities-types.ts';

export function undecidedMethods(deps: AuthoritiesDeps) {
  return {
    /** As this gateway has seen them with mail; the latest first. */
    undecided: async (): Promise<readonly UndecidedAuthority[]> => (await undecidedIn(deps)).map(rowOf),
    /** `id` may be shortened. What is refused vouches for nobody, whoever stands above it. */
    async decide({ id, trust }: { id: string; trust: 'trusted' | 'distrusted' }, by: Actor) {
      const all = await undecidedIn(deps);
      const candidates = all.map((item) => ({ id: `smime/${item.sha256}`, recipients: [], one: item }));
      const { one: item } = resolveShortId(id, candidates, 'No such authority waits for a decision.');
      const entry = await importCertificate(deps, readCertificate(fromBase64Url(item.der)), null, by, 0);
      if (entry.outcome === 'refused') throw new AdminRefusal('not-allowed', entry.note);
      await awaitReadModels(deps);
      const known = deps.models.certificates.get(item.sha256);
      if (!known) throw new Error('an authority that was imported is not known');
      await trustCertificate(deps, known, trust, by);
    },
  };
}

/** The latest first. */
async function undecidedIn({ askGateways, models }: AuthoritiesDeps): Promise<SeenAuthority[]> {
  const isDecided = ({ sha256 }: SeenAuthority): boolean => {
    const known = models.certificates.get(sha256);
    const isTrusted = models.authorities.anchor(sha256)?.status === 'trusted';
    return isTrusted || known?.trust === 'distrusted' || known?.status === 'revoked';
  };
  const seenBy = (await askGateways({ ask: 'authorities' })).flatMap(({ sources }) => sources ?? []);
  const all = new Map<string, SeenAuthority>();
  for (const item of seenBy.flatMap(({ authorities = [] }) => authorities)) {
    const other = all.get(item.sha256);
    all.set(item.sha256, other ? together(other, item) : item);
  }
  return [...all.values()].filter((item) => !isDecided(item)).sort((a, b) => b.lastAtMs - a.lastAtMs);
}

/** By two gateways. */
const together = (a: SeenAuthority, b: SeenAuthority): SeenAuthority => ({
  ...a,
  addresses: [...new Set([...a.addresses, ...b.addresses])],
  mails: a.mails + b.mails,
  firstAtMs: Math.min(a.firstAtMs, b.firstAtMs),
  lastAtMs: Math.max(a.lastAtMs, b.lastAtMs),
});

function rowOf({ sha256, der, addresses, mails, firstAtMs, lastAtMs }: SeenAuthority): UndecidedAuthority {
  const facts = factsOfCertificate(readCertificate(fromBase64Url(der)), null);
  return {
    id: `smime/${sha256}`,
    name: facts.subject,
    issuer: facts.issuer,
    notBeforeMs: facts.notBefore,
    notAfterMs: facts.notAfter,
    addresses,
    mails,
    firstAtMs,
    lastAtMs,
  };
}
