/** One of two keys side by side: what tells them apart, and the fingerprint to read out on the telephone. */
import { Text } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import type { CertificateRow } from '../../../api/types.ts';
import { certificateLink, TextLink } from '../../../components/links.tsx';
import { BodyText, Caption, LongText } from '../../../components/text.tsx';
import { formatFingerprint, formatValidity, shortName } from '../short-name.ts';

export function ComparedKey({ title, row }: { title: string; row: CertificateRow | null }) {
  const { t } = useTranslation();
  return (
    <div>
      <Caption>{title}</Caption>
      {row === null ? (
        <BodyText>{t('conflicts.nothing')}</BodyText>
      ) : (
        <>
          <TextLink size="sm" className="sg-long" {...certificateLink(row.id)}>
            {shortName(row.name)}
          </TextLink>
          <LongText>
            {[t(`technology.${row.technology}`), row.algorithm, shortName(row.issuer)]
              .filter((text) => text !== '')
              .join(' · ')}
          </LongText>
          <BodyText>{formatValidity(row.notBeforeMs, row.notAfterMs, t)}</BodyText>
          <BodyText>
            {t('certificate.origin')}: {t(`origin.${row.isAutocrypt ? 'autocrypt' : row.origin}`)}
          </BodyText>
          <Text size="xs" className="sg-long">
            <code>{formatFingerprint(row.fingerprint)}</code>
          </Text>
        </>
      )}
    </div>
  );
}
