/** Links to the Trusted CAs page from pages where an operator looks for open decisions. */
import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { useCan } from '../../auth/use-session.ts';
import { TextLink } from '../../components/links.tsx';
import { Notice } from '../../components/notice.tsx';
import { publicRootsQuery, undecidedQuery } from './trust-queries.ts';

function TrustNotice({ text }: { text: string }) {
  const { t } = useTranslation();
  return (
    <Notice tone="calm">
      {text}{' '}
      <TextLink size="sm" c="inherit" underline="always" to="/certificates/trusted">
        {t('trustedCas.open')}
      </TextLink>
    </Notice>
  );
}

export function PendingCasNotice() {
  const { t } = useTranslation();
  const { data = [] } = useQuery({ ...undecidedQuery, enabled: useCan()('authorities.undecided') });
  return data.length > 0 && <TrustNotice text={t('trustedCas.waiting', { count: data.length })} />;
}

/** With `offerOnly`, it appears only on an upgraded gateway whose public roots have never been turned on. */
export function PublicRootsNotice({ offerOnly = false }: { offerOnly?: boolean }) {
  const { t } = useTranslation();
  const { data } = useQuery({ ...publicRootsQuery, enabled: useCan()('publicRoots.list') });
  if (!data || (offerOnly && data.isSetUp)) return null;
  return <TrustNotice text={t(data.enabled ? 'publicRoots.on' : 'publicRoots.off')} />;
}
