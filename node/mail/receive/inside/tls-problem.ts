/** A handshake that failed on a listener for devices, as far as it tells what to do about the device. */
import type { MarkDevices } from './device-marks.ts';

const TOO_OLD = /unsupported protocol|version too low|wrong version|no shared cipher|no protocols|legacy/i;
const NO_TRUST = /unknown ca|bad certificate|certificate unknown|alert certificate|unsupported certificate/i;

export function tellTlsProblem(
  error: Error & {
    readonly code?: string;
    readonly meta?: { readonly message?: string };
    readonly remoteAddress?: string;
  },
  marks: MarkDevices,
): void {
  const said = `${error.code ?? ''} ${error.meta?.message ?? ''} ${error.message}`;
  const why = TOO_OLD.test(said) ? 'old-tls' : NO_TRUST.test(said) ? 'no-trust' : null;
  const peer = error.remoteAddress ?? (error.meta as { remoteAddress?: string } | undefined)?.remoteAddress;
  // What only breaks off is a port scan, or a device that was switched off.
  if (why !== null && peer) marks.refused({ peer, device: null, why, detail: '' });
}
