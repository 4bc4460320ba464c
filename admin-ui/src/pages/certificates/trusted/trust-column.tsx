/** The column that shows whether a CA is trusted. */
import type { TFunction } from 'i18next';
import { ExpiryBadge, expiresSoon } from '#ui/components/columns.tsx';
import type { Column } from '#ui/components/list-view.ts';
import { StatusBadge } from '#ui/components/text.tsx';

const STATE_TONES = {
  trusted: 'good',
  pending: 'warn',
  untrusted: 'warn',
  distrusted: 'bad',
  revoked: 'bad',
  expired: 'none',
  off: 'none',
} as const;

/** A trusted CA that is about to expire shows the time left instead. */
export function trustColumn(t: TFunction): Column<{ state: keyof typeof STATE_TONES; notAfterMs: number }> {
  return {
    label: t('list.state'),
    value: ({ state }) => t(`trustedCas.state.${state}`),
    filter: true,
    render: ({ state, notAfterMs }) =>
      state === 'trusted' && expiresSoon(notAfterMs) ? (
        <ExpiryBadge atMs={notAfterMs} />
      ) : (
        <StatusBadge tone={STATE_TONES[state]}>{t(`trustedCas.state.${state}`)}</StatusBadge>
      ),
  };
}
