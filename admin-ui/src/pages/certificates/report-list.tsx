/** What a file holds, entry by entry: what to compare with its owner, and the reason where one was refused. */
import { Anchor, Group, Stack, Text } from '@mantine/core';
import { Link } from '@tanstack/react-router';
import { useTranslation } from 'react-i18next';
import type { ImportReport } from '../../api/types.ts';
import { StatusBadge, type Tone } from '../../components/mark.tsx';
import { Caption, LongText } from '../../components/text.tsx';
import { formatDate } from '../../components/time.tsx';

const TONES: Record<ImportReport['entries'][number]['outcome'], Tone> = {
  new: 'calm',
  imported: 'good',
  'already-known': 'none',
  refused: 'bad',
};

interface ReportListProps {
  readonly fileName: string;
  readonly report: ImportReport;
  onLeave(): void;
}

export function ReportList({ fileName, report, onLeave }: ReportListProps) {
  const { t } = useTranslation();
  return (
    <section aria-live="polite">
      <Text fw={600} className="sg-long">
        {fileName}
      </Text>
      <Stack gap={6} mt={4}>
        {report.entries.map((entry, index) => {
          const [technology = '', fingerprint = ''] = entry.id?.split('/') ?? [];
          return (
            // biome-ignore lint/suspicious/noArrayIndexKey: entries of a file have no name but their place in it.
            <Group key={index} justify="space-between" align="flex-start" wrap="nowrap">
              <div style={{ minWidth: 0 }}>
                <LongText>
                  {t(`imported.${entry.what}`)}:{' '}
                  {entry.id === null || entry.outcome === 'new' ? (
                    entry.name
                  ) : (
                    <Anchor
                      onClick={onLeave}
                      renderRoot={(props) => (
                        <Link
                          to="/certificates/$technology/$fingerprint"
                          params={{ technology, fingerprint }}
                          {...props}
                        />
                      )}
                    >
                      {entry.name}
                    </Anchor>
                  )}
                </LongText>
                {entry.about && <About about={entry.about} />}
                {entry.note !== '' && <Caption long>{entry.note}</Caption>}
              </div>
              <StatusBadge tone={TONES[entry.outcome]}>{t(`importOutcome.${entry.outcome}`)}</StatusBadge>
            </Group>
          );
        })}
      </Stack>
    </section>
  );
}

type AboutEntry = NonNullable<ImportReport['entries'][number]['about']>;

export function About({ about }: { about: AboutEntry }) {
  const { t, i18n } = useTranslation();
  const { fingerprint, addresses, issuer, notBeforeMs, notAfterMs } = about;
  const from = formatDate(notBeforeMs, i18n.language);
  return (
    <Text size="xs" className="sg-long" component="div">
      <div>{addresses.join(', ')}</div>
      {issuer !== '' && (
        <div>
          {t('certificate.issuer')} {issuer}
        </div>
      )}
      <div>
        {notAfterMs === null
          ? t('import.validFrom', { from })
          : t('import.valid', { from, until: formatDate(notAfterMs, i18n.language) })}
      </div>
      <div>
        {t('certificate.fingerprint')} <code>{fingerprint.replace(/.{4}(?=.)/g, '$& ')}</code>
      </div>
    </Text>
  );
}
