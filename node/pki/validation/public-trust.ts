/** Which public roots are trusted, and the additional rules for paths that end at one. */
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import type { ListedRoot } from '#domain/pki/certificates/public-roots.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import { readCertificate, type X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import type { CertificatePath } from '#node/formats/crypto/x509/path-builder.ts';
import type { PathFault } from '#node/formats/crypto/x509/path-validation.ts';
import type { ReadModels } from '#projections/read-models.ts';

interface Models extends Pick<ReadModels, 'certificates'> {
  readonly publicRoots: Pick<ReadModels['publicRoots'], 'store'>;
}

/** The CA keys that an operator has distrusted, in the root store or as a certificate. */
export function distrustedKeys({ publicRoots, certificates }: Models): ReadonlySet<string> {
  const rejected = certificates
    .listCas()
    .filter(({ trust, status }) => trust === 'distrusted' || status === 'revoked');
  return new Set([
    ...publicRoots.store.distrustedKeys,
    ...rejected.map(({ facts }) => facts.publicKeySha256),
  ]);
}

/** Roots are parsed when the first certificate is validated, and only once. */
const parsed = new WeakMap<ListedRoot, X509Certificate>();

function parseRoot(root: ListedRoot): X509Certificate {
  const certificate = parsed.get(root) ?? readCertificate(fromBase64Url(root.der));
  parsed.set(root, certificate);
  return certificate;
}

function approvedRoots({ publicRoots: { store } }: Models): ListedRoot[] {
  return store.settings.enabled ? store.roots.filter(({ needsApproval }) => !needsApproval) : [];
}

export interface PublicTrust {
  /** Includes distrusted roots, so that a path to one fails for that reason and its CAs do not count as unknown. */
  readonly anchors: readonly X509Certificate[];
  /** Checks an otherwise valid path that ends at one of `anchors`. */
  checkPath(path: CertificatePath): PathFault | null;
}

export function createPublicTrust(models: Models): PublicTrust {
  const approved = approvedRoots(models);
  const distrustAfter = new Map(
    approved.flatMap((root) =>
      root.distrustAfter === null ? [] : [[root.publicKeySha256, root.distrustAfter] as const],
    ),
  );
  const distrusted = approved.length > 0 ? distrustedKeys(models) : new Set();
  return {
    anchors: approved.map(parseRoot),
    checkPath(path) {
      // By key, because a cross-certificate leads from a distrusted CA to another root.
      const distrustedCertificate = path.find(
        ({ publicKeySha256: key }) =>
          distrusted.has(key) || path[0]!.notBeforeMs > (distrustAfter.get(key) ?? Infinity),
      );
      if (distrustedCertificate) return { problem: 'distrusted', certificate: distrustedCertificate };
      // As in NSS, anyExtendedKeyUsage is no substitute for emailProtection.
      const notForEmail = path
        .slice(0, -1)
        .find(({ extensions }) => extensions.extendedKeyUsage?.includes(OID.emailProtection) === false);
      return notForEmail ? { problem: 'wrong-usage', certificate: notForEmail } : null;
    },
  };
}

/**
 * What the root store says about a CA, given with its known issuers: whether one of them is a public root or is issued
 * by one, and whether an operator has distrusted that. Null if the store does not cover the CA. It does
 * not validate the chain, so it must not be used to trust another party's certificate.
 */
export function publicTrustStatus(
  models: Models,
  chain: readonly X509Certificate[],
): 'trusted' | 'distrusted' | null {
  const anchors = approvedRoots(models).map(parseRoot);
  const covers = (root: X509Certificate, certificate: X509Certificate): boolean =>
    certificate.sha256 === root.sha256 ||
    (certificate.issuer.key === root.subject.key && certificate.isSignedBy(root));
  const root = anchors.find((candidate) => chain.some((certificate) => covers(candidate, certificate)));
  if (!root) return null;
  const distrusted = distrustedKeys(models);
  return [...chain, root].some((certificate) => distrusted.has(certificate.publicKeySha256))
    ? 'distrusted'
    : 'trusted';
}
