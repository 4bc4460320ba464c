/** Procedures such as `certificates.setTrust` serve both users' keys and CAs, which belong to different roles. */
import type { CertificateRow } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';

/** Returns a check for whether the operator's roles cover this kind of certificate. */
export function useCanChangeCertificate(): (kind: CertificateRow['kind']) => boolean {
  const can = useCan();
  return (kind) => can(kind === 'authority' ? 'certificates.chooseFirstUse' : 'certificates.createKeys');
}
