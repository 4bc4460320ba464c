/**
 * Verifies TLS peers against the public roots. A connection that used Node.js's defaults instead would miss updates
 * and the operators' decisions.
 */
import { hash, type X509Certificate } from 'node:crypto';
import {
  type ConnectionOptions,
  checkServerIdentity,
  createSecureContext,
  type DetailedPeerCertificate,
  getCACertificates,
  type SecureContextOptions,
  type TLSSocket,
} from 'node:tls';
import { publishedTlsRoots, type TlsRoot } from '#node/platform/levels/tls-roots.ts';
import { type AnchorFinder, createAnchorFinder, followSignatures, parseCas } from './chain-anchors.ts';

/** The trust settings that `openssl x509 -addreject anyExtendedKeyUsage` appends to a certificate. */
const REJECT_ALL_USES = Buffer.from('3008a0060604551d2500', 'hex');

/** Read once, because `receive` replaces the defaults. */
let runtimeCas: readonly string[] | undefined;

/** With `--use-openssl-ca`, Node.js trusts the system's store but does not list it among its defaults. */
function readRuntimeCas(): string[] {
  const options = [...process.execArgv, ...(process.env.NODE_OPTIONS ?? '').split(/\s+/)];
  const systemCas = options.includes('--use-openssl-ca') ? getCACertificates('system') : [];
  return [...getCACertificates('default'), ...systemCas];
}

function toPem(label: string, der: Buffer): string {
  const lines = der.toString('base64').replace(/.{1,64}/g, '$&\n');
  return `-----BEGIN ${label}-----\n${lines}-----END ${label}-----\n`;
}

const rootToPem = ({ der }: TlsRoot): string => toPem('CERTIFICATE', Buffer.from(der, 'base64url'));

/**
 * The listed roots and the CAs that were added to Node.js, for example with NODE_EXTRA_CA_CERTS, as PEM. Distrusted
 * roots are included, so check the root of a chain with `isDistrustedFor`.
 */
export function publicCas(): readonly string[] {
  runtimeCas ??= readRuntimeCas();
  const roots = publishedTlsRoots();
  if (roots === null) return runtimeCas;
  const compact = (pem: string): string => pem.replace(/\s/g, '');
  const bundled = new Set(getCACertificates('bundled').map(compact));
  const added = runtimeCas.filter((pem) => !bundled.has(compact(pem)));
  return [...roots.map(rootToPem), ...new Set([...added, ...getCACertificates('extra')])];
}

/** Exporting a key costs as much as verifying a signature. */
const keyDigests = new WeakMap<X509Certificate, string>();

function findRoot(ca: X509Certificate): TlsRoot | undefined {
  const key = keyDigests.get(ca) ?? hash('sha256', ca.publicKey.export({ type: 'spki', format: 'der' }));
  keyDigests.set(ca, key);
  return publishedTlsRoots()?.find(({ publicKeySha256 }) => publicKeySha256 === key);
}

/** Whether an operator has distrusted this root, or the leaf was issued after the root's distrust date. */
export function isDistrustedFor(leaf: Pick<X509Certificate, 'validFromDate'>, ca: X509Certificate): boolean {
  const root = findRoot(ca);
  if (!root) return false;
  return root.isDistrusted || leaf.validFromDate.getTime() > (root.distrustAfter ?? Infinity);
}

let parsedCas: { readonly roots: readonly TlsRoot[] | null; readonly cas: X509Certificate[] } | undefined;

/** Whether a server's chain (PEM, leaf first) leads to a public root, and not merely to a CA that was added to Node.js. */
export function hasPublicRoot(chain: string): boolean {
  const roots = publishedTlsRoots();
  if (parsedCas?.roots !== roots) {
    const cas = roots?.map(rootToPem);
    parsedCas = { roots, cas: parseCas(cas ?? getCACertificates('bundled')) };
  }
  const certificates = parseCas([chain]);
  const [leaf] = certificates;
  if (!leaf) return false;
  return followSignatures(certificates, parsedCas.cas).some((ca) => !isDistrustedFor(leaf, ca));
}

/** Requires a path of valid signatures to a CA that is not distrusted for this certificate. */
function checkRoot(
  peer: DetailedPeerCertificate,
  socket: TLSSocket | undefined,
  findAnchors: AnchorFinder,
): Error | undefined {
  if (!publishedTlsRoots()?.some((root) => root.isDistrusted || root.distrustAfter !== null))
    return undefined;
  try {
    const chain = findAnchors(peer, socket);
    if (chain.anchors.some((ca) => !isDistrustedFor(chain, ca))) return undefined;
  } catch (error) {
    return error as Error; // The server sent a certificate with an unreadable key.
  }
  return Object.assign(new Error('the root CA is distrusted for this certificate'), {
    code: 'CERT_REJECTED',
  });
}

/**
 * Returns a function that gives the options for verifying a server against the current roots and `extraCas` (PEM). They
 * are built on first use and after each change, which takes about 30 ms. Pass them to `connectTls`: with `tls.connect`,
 * a valid chain that is out of order may be rejected.
 */
export function publicTlsOptions(
  extraCas: readonly string[],
  context: SecureContextOptions = {},
): () => ConnectionOptions {
  let options: ConnectionOptions | undefined;
  let cachedRoots: readonly TlsRoot[] | null = null;
  return () => {
    const roots = publishedTlsRoots();
    if (options && roots === cachedRoots) return options;
    // OpenSSL keeps the first copy of a certificate, and prefers it to those that a server sends. A rejected root
    // therefore overrides both a CA file and a cross-certificate.
    const rejected = (roots ?? [])
      .filter(({ isDistrusted }) => isDistrusted)
      .map(({ der }) =>
        toPem('TRUSTED CERTIFICATE', Buffer.concat([Buffer.from(der, 'base64url'), REJECT_ALL_USES])),
      );
    const cas = [...publicCas(), ...extraCas];
    const findAnchors = createAnchorFinder(cas);
    options = {
      secureContext: createSecureContext({ ...context, ca: [...rejected, ...cas] }),
      checkServerIdentity: (host, peer, socket?: TLSSocket) =>
        checkServerIdentity(host, peer) ?? checkRoot(peer as DetailedPeerCertificate, socket, findAnchors),
    };
    cachedRoots = roots;
    return options;
  };
}
