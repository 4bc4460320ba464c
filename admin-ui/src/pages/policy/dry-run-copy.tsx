/** One message that would be sent: its recipient, the keys used, and the header fields visible in transit. */

import { Stack } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import type { DryRunDecision } from '../../api/types.ts';
import { BodyText, RowTitle } from '../../components/text.tsx';
import { resultText } from '../../locale/reasons.ts';

type Copy = DryRunDecision['copies'][number];

/** `isOnly` omits the recipient and result, which the parent already shows. */
export function DryRunCopy({ copy, isOnly }: { copy: Copy; isOnly: boolean }) {
  const { t } = useTranslation();
  const { deliverTo, encryptsWith, signsWith, header } = copy;
  return (
    <Stack gap={2}>
      {!isOnly && (
        <RowTitle>
          {deliverTo}: {resultText(copy, t)}
        </RowTitle>
      )}
      {encryptsWith && <BodyText>{t('dryRun.encryptsWith', { key: describeKey(encryptsWith) })}</BodyText>}
      {signsWith && <BodyText>{t('dryRun.signsWith', { key: describeKey(signsWith) })}</BodyText>}
      {header && (
        <details className="sg-details">
          <summary>{t('dryRun.header')}</summary>
          <pre className="sg-source">{header.map(({ name, value }) => `${name}: ${value}`).join('\n')}</pre>
        </details>
      )}
    </Stack>
  );
}

const ID_DIGITS = 16;

const describeKey = ({ name, issuer, fingerprint }: NonNullable<Copy['signsWith']>): string =>
  [name, issuer, fingerprint.slice(0, ID_DIGITS)].filter((part) => part !== '').join(' · ');
