/** Our domains: publishing their keys, the DNS records for that, and withdrawal. */

import { Group, Stack } from '@mantine/core';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { DiscoveryState } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { DomainLink } from '#ui/components/address-link.tsx';
import { CopyTextButton, DangerButton, RowButton, SecondaryButton } from '#ui/components/buttons.tsx';
import { badgeColumn } from '#ui/components/columns.tsx';
import { Dialog } from '#ui/components/dialog.tsx';
import { saveBlob } from '#ui/components/files.ts';
import { dialogTexts, ReasonDialog } from '#ui/components/form-dialog.tsx';
import { Surface } from '#ui/components/layout.tsx';
import { DataTable } from '#ui/components/lists.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { BodyText, LongText, MonoText, RowTitle } from '#ui/components/text.tsx';
import { useAction } from '#ui/components/use-action.ts';
import { Findings, keysColumn, SigningKey } from './statement.tsx';

type Publication = DiscoveryState['published'][number];
type PublishAction = 'publish' | 'replace' | 'withdraw';

const useCheck = () => useAction((domain: string) => api.discovery.check.mutate({ domain }));

export function PublishedCard({ state }: { state: DiscoveryState }) {
  const { t } = useTranslation();
  const { published, unpublished, hasKeyServer } = state;
  const check = useCheck();
  const rows = [...published.map(({ domain }) => domain), ...unpublished]
    .sort()
    .map((domain) => ({ domain, publication: published.find((entry) => entry.domain === domain) }));
  return (
    <Surface title={t('discovery.ours')} flush>
      <DataTable<(typeof rows)[number]>
        bare
        name={t('discovery.ours')}
        rows={rows}
        columns={[
          {
            label: t('list.domain'),
            value: (row) => row.domain,
            render: (row) => <DomainLink domain={row.domain} />,
          },
          keysColumn(t, (row) => row.publication),
          badgeColumn(
            t('list.state'),
            (row) => t(row.publication?.keys.length ? 'discovery.published' : 'discovery.unpublished'),
            (row) => (row.publication?.keys.length ? 'calm' : 'none'),
          ),
        ]}
        rowKey={(row) => row.domain}
        rowActions={(row) => <DomainActions {...row} hasKeyServer={hasKeyServer} check={check} />}
      />
      {(check.isSuccess || check.isError) && (
        <Stack gap={4} p="md">
          <RowTitle long>{check.variables}</RowTitle>
          <Findings action={check} />
        </Stack>
      )}
    </Surface>
  );
}

interface DomainActionsProps {
  readonly domain: string;
  readonly publication: Publication | undefined;
  readonly hasKeyServer: boolean;
  readonly check: ReturnType<typeof useCheck>;
}

function DomainActions({ domain, publication, hasKeyServer, check }: DomainActionsProps) {
  const { t } = useTranslation();
  const can = useCan();
  const [pendingAction, setPendingAction] = useState<PublishAction | null>(null);
  const [showRecords, setShowRecords] = useState(false);
  const actions: PublishAction[] = publication?.keys.length ? ['replace', 'withdraw'] : ['publish'];
  const confirm = async (reason: string): Promise<void> => {
    if (pendingAction === 'withdraw') await api.discovery.withdraw.mutate({ domain, reason });
    else await api.discovery.publish.mutate({ domain, newSigningKey: pendingAction === 'replace', reason });
    check.reset();
  };
  return (
    <>
      {publication && <RowButton onClick={() => setShowRecords(true)}>{t('discovery.records')}</RowButton>}
      {publication && can('discovery.check') && (
        <RowButton
          loading={check.isPending && check.variables === domain}
          onClick={() => check.mutate(domain)}
        >
          {t('discovery.check')}
        </RowButton>
      )}
      {can('discovery.publish') &&
        actions.map((action) =>
          action === 'withdraw' ? (
            <DangerButton key={action} onClick={() => setPendingAction(action)}>
              {t('discovery.withdraw.action')}
            </DangerButton>
          ) : (
            <RowButton key={action} onClick={() => setPendingAction(action)}>
              {t(`discovery.${action}.action`)}
            </RowButton>
          ),
        )}
      {pendingAction && (
        <ReasonDialog
          needsReason={false}
          {...dialogTexts(t, `discovery.${pendingAction}`, { domain })}
          dangerous={pendingAction === 'withdraw'}
          onConfirm={confirm}
          onClose={() => setPendingAction(null)}
          onDone={() => setShowRecords(true)}
          invalidates={[trpc.discovery]}
        />
      )}
      {publication && (
        <Dialog
          opened={showRecords}
          onClose={() => setShowRecords(false)}
          title={t('discovery.records')}
          size="lg"
        >
          <PublicationRecords publication={publication} hasKeyServer={hasKeyServer} />
        </Dialog>
      )}
    </>
  );
}

function PublicationRecords({
  publication,
  hasKeyServer,
}: {
  publication: Publication;
  hasKeyServer: boolean;
}) {
  const { t } = useTranslation();
  return (
    <Stack gap="sm">
      <SigningKey value={publication.signingKey} />
      <LongText>{t('discovery.httpsHelp', { url: publication.url })}</LongText>
      {!hasKeyServer && <Notice tone="warn">{t('discovery.noKeyServer')}</Notice>}
      <MonoText>{publication.httpsRecord}</MonoText>
      <Group>
        <CopyTextButton text={publication.httpsRecord} />
        <SecondaryButton onClick={() => saveBlob(publication.domain, new Blob([publication.document]))}>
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
  );
}
