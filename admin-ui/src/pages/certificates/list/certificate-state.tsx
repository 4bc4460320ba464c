/** The status badge of a certificate or key: whether it is usable and, if not, why. */

import { useTranslation } from 'react-i18next';
import { shownNowMs } from '../../../api/past.ts';
import type { CertificateRow } from '../../../api/types.ts';
import { StatusBadge, type Tone } from '../../../components/text.tsx';

type State =
  | 'checking'
  | 'revoked'
  | 'expired'
  | 'distrusted'
  | 'undecided'
  | 'notUsable'
  | 'usable'
  | 'unlessRevoked';

const TONES: Record<State, Tone> = {
  revoked: 'bad',
  expired: 'none',
  distrusted: 'bad',
  undecided: 'warn',
  notUsable: 'warn',
  usable: 'good',
  checking: 'none',
  unlessRevoked: 'calm',
};

export function stateOf(row: CertificateRow, nowMs: number): State {
  if (row.revoked) return 'revoked';
  if (row.notAfterMs !== null && row.notAfterMs < nowMs) return 'expired';
  if (row.trust === 'distrusted') return 'distrusted';
  if (row.usable) return row.isRevocationUnknown ? 'unlessRevoked' : 'usable';
  if (row.isBeingChecked) return 'checking';
  return row.trust === 'undecided' ? 'undecided' : 'notUsable';
}

export function CertificateState({ row }: { row: CertificateRow }) {
  const { t } = useTranslation();
  const state = stateOf(row, shownNowMs());
  return <StatusBadge tone={TONES[state]}>{t(`certificateState.${state}`)}</StatusBadge>;
}
