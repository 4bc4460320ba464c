/** Names the API tokens that a password reset has revoked, so that the scripts that used them can be given new ones. */
import { useTranslation } from 'react-i18next';
import { Notice } from '#ui/components/notice.tsx';

export function RevokedTokens({ ids }: { ids: readonly string[] }) {
  const { t } = useTranslation();
  if (ids.length === 0) return null;
  return <Notice tone="warn">{t('tokens.revokedByReset', { count: ids.length, id: ids.join(', ') })}</Notice>;
}
