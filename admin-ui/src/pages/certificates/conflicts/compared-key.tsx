/** One of two keys side by side: what tells them apart, and the fingerprint to read out on the telephone. */
import { Anchor, Text } from '@mantine/core';
import { Link } from '@tanstack/react-router';
import { useTranslation } from 'react-i18next';
import type { CertificateRow } from '../../../api/types.ts';
import { Caption, LongText } from '../../../components/text.tsx';
import { formatDate } from '../../../components/time.tsx';
import { shortName } from '../short-name.ts';

export function ComparedKey({ title, row }: { title: string; row: CertificateRow | null }) {
  const { t, i18n } = useTranslation();
  const [technology = '', fingerprint = ''] = row?.id.split('/') ?? [];
  const from = row ? formatDate(row.notBeforeMs, i18n.language) : '';
  return (
    <div>
      <Caption>{title}</Caption>
      {row === null ? (
        <Text size="sm">{t('conflicts.nothing')}</Text>
      ) : (
        <>
          <Anchor
            size="sm"
            className="sg-long"
            renderRoot={(props) => (
              <Link
                to="/certificates/$technology/$fingerprint"
                params={{ technology, fingerprint }}
                {...props}
              />
            )}
          >
            {shortName(row.name)}
          </Anchor>
          <LongText>
            {[t(`technology.${row.technology}`), row.algorithm, shortName(row.issuer)]
              .filter((text) => text !== '')
              .join(' · ')}
          </LongText>
          <Text size="sm">
            {row.notAfterMs === null
              ? t('import.validFrom', { from })
              : t('import.valid', { from, until: formatDate(row.notAfterMs, i18n.language) })}
          </Text>
          <Text size="sm">
            {t('certificate.origin')}: {t(`origin.${row.isAutocrypt ? 'autocrypt' : row.origin}`)}
          </Text>
          <Text size="xs" className="sg-long">
            <code>{row.fingerprint.replace(/.{4}(?=.)/g, '$& ')}</code>
          </Text>
        </>
      )}
    </div>
  );
}
