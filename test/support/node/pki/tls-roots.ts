/** Publishes stand-in TLS roots to the code in this process, as `web` does for a gateway. */
import { hash, X509Certificate } from 'node:crypto';
import { dataLayout } from '#node/platform/config/layout.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import { followTlsRoots, type TlsRoot } from '#node/platform/levels/tls-roots.ts';

export function toTlsRoot({ root }: { root: string }, state: Partial<TlsRoot> = {}): TlsRoot {
  const { raw, publicKey } = new X509Certificate(root);
  const publicKeySha256 = hash('sha256', publicKey.export({ type: 'spki', format: 'der' }));
  return {
    der: raw.toString('base64url'),
    publicKeySha256,
    distrustAfter: null,
    isDistrusted: false,
    ...state,
  };
}

export function publishTlsRoots(folder: string, content: TlsRoot[] | string): void {
  const layout = dataLayout(folder);
  writeDurable(layout.tlsRoots, typeof content === 'string' ? content : JSON.stringify(content));
  followTlsRoots(layout, { error() {} });
}
