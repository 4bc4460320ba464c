/** A mail of the mailbox as its reader sees it: the text, and what protected it on its way. */
import { Paper, Stack, Text } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import type { MailboxMail } from '../../api/types.ts';
import { StatusBadge, type Tone } from '../../components/mark.tsx';
import { BodyText, Caption, LongText, RowTitle } from '../../components/text.tsx';
import { SIGNATURE_TONES } from '../messages/verdict-card.tsx';

type Reading = MailboxMail['reading'];

const ENCRYPTION: Record<Reading['encryption'], Tone> = {
  opened: 'good',
  'not-opened': 'calm',
  none: 'none',
};

export function ReadingView({ reading, byPartner }: { reading: Reading; byPartner: boolean }) {
  const { t } = useTranslation();
  const isProtected = reading.encryption !== 'none' || reading.signature !== 'none';
  return (
    <Stack gap="xs">
      <RowTitle>{t(byPartner ? 'mailbox.reading.partner' : 'mailbox.reading.recipient')}</RowTitle>
      <Paper withBorder radius="md" p="md" className="sg-letter">
        <Stack gap="sm">
          {isProtected && (
            <Stack gap={4}>
              <StatusBadge tone={ENCRYPTION[reading.encryption]}>
                {t(`verdict.encryption.${reading.encryption}`)}
              </StatusBadge>
              {reading.encryption !== 'not-opened' && (
                <StatusBadge tone={SIGNATURE_TONES[reading.signature]}>
                  {t(`verdict.signature.${reading.signature}`)}
                </StatusBadge>
              )}
              {reading.problem !== null && <BodyText>{t(`verdict.problem.${reading.problem}`)}</BodyText>}
              {reading.signerAddress !== '' && (
                <LongText>
                  {t('mailbox.reading.signer', { address: reading.signerAddress })}
                  {reading.signerIssuer !== '' &&
                    ` ${t('mailbox.reading.issuer', { issuer: reading.signerIssuer })}`}
                </LongText>
              )}
              {reading.algorithms.length > 0 && <Caption long>{reading.algorithms.join(' · ')}</Caption>}
            </Stack>
          )}
          <Text className="sg-long" style={{ whiteSpace: 'pre-wrap' }}>
            {textOf(reading, t)}
          </Text>
        </Stack>
      </Paper>
    </Stack>
  );
}

function textOf(reading: Reading, t: (key: string) => string): string {
  if (reading.encryption === 'not-opened') return t('mailbox.reading.closed');
  return reading.text.trim() === '' ? t('mailbox.reading.none') : reading.text.trim();
}
