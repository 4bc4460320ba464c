/** Our domains: publishing their keys, the DNS records for that, and withdrawal. */
import { Group, Stack } from '@mantine/core';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import type { DiscoveryState } from '../../../api/types.ts';
import { useCan } from '../../../auth/use-session.ts';
import { actionProps, CopyTextButton, RowButton, SecondaryButton } from '../../../components/buttons.tsx';
import { Dialog } from '../../../components/dialog.tsx';
import { saveBlob } from '../../../components/files.ts';
import { dialogTexts, ReasonDialog } from '../../../components/form-dialog.tsx';
import { Surface } from '../../../components/layout.tsx';
import { Notice } from '../../../components/notice.tsx';
import { BodyText, Hint, LongText, MonoText, RowTitle } from '../../../components/text.tsx';
import { useAction } from '../../../components/use-action.ts';
import { DISCOVERY, Findings, StatementKeys } from './statement.tsx';

type Publication = DiscoveryState['published'][number];
type Step = 'publish' | 'replace' | 'withdraw';

export function PublishedCard({ state }: { state: DiscoveryState }) {
  const { t } = useTranslation();
  const { published, unpublished, hasKeyServer } = state;
  return (
    <Surface title={t('discovery.ours')} flush>
      {[...published.map(({ domain }) => domain), ...unpublished].sort().map((domain) => (
        <OwnDomain
          key={domain}
          {...{ domain, hasKeyServer }}
          publication={published.find((one) => one.domain === domain)}
        />
      ))}
    </Surface>
  );
}

interface OwnDomainProps {
  readonly domain: string;
  readonly publication: Publication | undefined;
  readonly hasKeyServer: boolean;
}

function OwnDomain({ domain, publication, hasKeyServer }: OwnDomainProps) {
  const { t } = useTranslation();
  const can = useCan();
  const [step, setStep] = useState<Step | null>(null);
  const [showsRecords, setShowsRecords] = useState(false);
  const check = useAction(() => api.discovery.check.mutate({ domain }));
  const steps: Step[] = publication?.keys.length ? ['replace', 'withdraw'] : ['publish'];
  const confirm = async (reason: string): Promise<void> => {
    if (step === 'withdraw') await api.discovery.withdraw.mutate({ domain, reason });
    else await api.discovery.publish.mutate({ domain, newSigningKey: step === 'replace', reason });
    check.reset();
  };
  return (
    <Stack className="sg-row" gap="xs">
      <RowTitle long>{domain}</RowTitle>
      {publication ? <StatementKeys statement={publication} /> : <Hint>{t('discovery.unpublished')}</Hint>}
      <Group gap="xs">
        {publication && <RowButton onClick={() => setShowsRecords(true)}>{t('discovery.records')}</RowButton>}
        {publication && can('discovery.check') && (
          <RowButton {...actionProps(check)}>{t('discovery.check')}</RowButton>
        )}
        {can('discovery.publish') &&
          steps.map((one) => (
            <RowButton key={one} onClick={() => setStep(one)}>
              {t(`discovery.${one}.action`)}
            </RowButton>
          ))}
      </Group>
      <Findings action={check} />
      {step && (
        <ReasonDialog
          needsReason={false}
          {...dialogTexts(t, `discovery.${step}`, { domain })}
          onConfirm={confirm}
          onClose={() => setStep(null)}
          onDone={() => setShowsRecords(true)}
          invalidates={[DISCOVERY]}
        />
      )}
      {publication && (
        <Dialog
          opened={showsRecords}
          onClose={() => setShowsRecords(false)}
          title={t('discovery.records')}
          size="lg"
        >
          <Stack gap="sm">
            <LongText>{t('discovery.httpsHelp', { url: publication.url })}</LongText>
            {!hasKeyServer && <Notice tone="warn">{t('discovery.noKeyServer')}</Notice>}
            <MonoText>{publication.httpsRecord}</MonoText>
            <Group>
              <CopyTextButton text={publication.httpsRecord} />
              <SecondaryButton onClick={() => saveBlob(domain, new Blob([publication.document]))}>
                {t('discovery.download')}
              </SecondaryButton>
            </Group>
            <BodyText>{t('discovery.dnssecHelp')}</BodyText>
            {publication.dnssecRecords.map((line) => (
              <MonoText key={line} lineClamp={4}>
                {line}
              </MonoText>
            ))}
            <Group>
              <CopyTextButton text={publication.dnssecRecords.join('\n')} />
            </Group>
          </Stack>
        </Dialog>
      )}
    </Stack>
  );
}
