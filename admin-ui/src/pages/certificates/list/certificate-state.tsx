/** The status badge of a certificate or key: whether it is usable and, if not, why. */

import { useTranslation } from 'react-i18next';
import { viewedNowMs } from '#ui/api/past.ts';
import type { CertificateRow } from '#ui/api/types.ts';
import { ExpiryBadge, expiresSoon } from '#ui/components/columns.tsx';
import { StatusBadge } from '#ui/components/text.tsx';

const TONES = {
  revoked: 'bad',
  expired: 'none',
  distrusted: 'bad',
  undecided: 'warn',
  notUsable: 'warn',
  usable: 'good',
  expiring: 'warn',
  checking: 'none',
  retired: 'none',
  unlessRevoked: 'calm',
  firstUse: 'calm',
} as const;

export function getCertificateState(row: CertificateRow, nowMs: number): keyof typeof TONES {
  if (row.revoked) return 'revoked';
  if (row.notAfterMs !== null && row.notAfterMs < nowMs) return 'expired';
  if (row.trust === 'distrusted') return 'distrusted';
  if (row.usable && expiresSoon(row.notAfterMs, nowMs)) return 'expiring';
  if (row.usable && row.isTrustedOnFirstUse) return 'firstUse';
  if (row.usable) return row.isRevocationUnknown ? 'unlessRevoked' : 'usable';
  if (row.isRetired) return 'retired';
  if (row.isBeingChecked) return 'checking';
  return row.trust === 'undecided' ? 'undecided' : 'notUsable';
}

export function CertificateState({ row }: { row: CertificateRow }) {
  const { t } = useTranslation();
  const state = getCertificateState(row, viewedNowMs());
  if (state === 'expiring' && row.notAfterMs !== null) return <ExpiryBadge atMs={row.notAfterMs} />;
  return <StatusBadge tone={TONES[state]}>{t(`certificateState.${state}`)}</StatusBadge>;
}
