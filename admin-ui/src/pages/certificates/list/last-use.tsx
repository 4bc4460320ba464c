/** When a key was last used for mail of an address, and the way to all of its mails. */
import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import type { CertificateRow, MessageRow } from '../../../api/types.ts';
import { TextLink } from '../../../components/links.tsx';
import { Hint } from '../../../components/text.tsx';
import { RelativeTime } from '../../../components/time.tsx';

const SEARCHED_ROWS = 25; // The latest mails; who wants more looks at the list.

interface LastUseProps {
  readonly address: string;
  readonly technology: CertificateRow['technology'];
}

export function LastUse({ address, technology }: LastUseProps) {
  const { t } = useTranslation();
  const query = useQuery({
    queryKey: ['mails', 'last-use', address],
    queryFn: () => api.mails.list.query({ search: address, limit: SEARCHED_ROWS }),
  });
  const last = query.data?.rows.find((row) => isProtected(row, technology));
  return (
    <div>
      <TextLink size="sm" className="sg-long" to="/mails" search={{ search: address }}>
        {t('certificate.mails', { address })}
      </TextLink>
      {last && (
        <Hint>
          {t(last.zone === 'outside' ? 'certificate.lastIn' : 'certificate.lastOut')}{' '}
          <RelativeTime atMs={last.atMs} />
        </Hint>
      )}
    </div>
  );
}

/** What came in tells only that it was protected, what left also how. */
function isProtected(
  { zone, verdict, protections }: MessageRow,
  technology: LastUseProps['technology'],
): boolean {
  if (zone !== 'outside') return protections.some((text) => text.startsWith(technology));
  return verdict !== null && (verdict.signature !== 'none' || verdict.encryption !== 'none');
}
