/** Which gateways gave no answer, and whether their mails are shown all the same. */
import { useTranslation } from 'react-i18next';
import type { MessagePage } from '../../api/types.ts';
import { Notice } from '../../components/notice.tsx';

interface SilentNoticeProps {
  /** Of one named twice, the last counts. */
  readonly silent: MessagePage['silent'];
  readonly isOldestFirst?: boolean;
}

export function SilentNotice({ silent, isOldestFirst }: SilentNoticeProps) {
  const { t } = useTranslation();
  return [...new Map(silent.map(({ name, hasCopy }) => [name, hasCopy]))].map(([name, hasCopy]) => (
    <Notice key={name} tone="warn" title={t('mails.silent.title', { name })}>
      {t(hasCopy ? 'mails.silent.copy' : 'mails.silent.missing')}
      {isOldestFirst && ` ${t('mails.silent.earlier')}`}
    </Notice>
  ));
}
