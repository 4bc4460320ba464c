/** Domain key discovery: its settings, the domains that it has found, and our own. */

import { Group, Stack, Switch, TextInput } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { DiscoveryState } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { DomainLink } from '#ui/components/address-link.tsx';
import { DangerButton, RowButton, SecondaryButton } from '#ui/components/buttons.tsx';
import { badgeColumn } from '#ui/components/columns.tsx';
import { dialogTexts, ReasonButton, ReasonDialog } from '#ui/components/form-dialog.tsx';
import { InlineForm } from '#ui/components/forms.tsx';
import { Card, PageHeader, Surface } from '#ui/components/layout.tsx';
import { DataTable } from '#ui/components/lists.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { SidePanel } from '#ui/components/side-panel.tsx';
import { Hint } from '#ui/components/text.tsx';
import { useAction } from '#ui/components/use-action.ts';
import { splitList, useForm } from '#ui/components/use-form.ts';
import { PublishedCard } from './published-card.tsx';
import { Findings, keysColumn, SigningKey, StatementKeys } from './statement.tsx';

export function DiscoveryPage() {
  const { t } = useTranslation();
  const can = useCan();
  const query = useQuery(trpc.discovery.state.queryOptions());
  return (
    <>
      <PageHeader title={t('discovery.title')} lead={t('discovery.lead')} />
      <QueryResult query={query}>
        {(state) => (
          <Stack gap="md">
            <SettingsCard key={JSON.stringify(state.settings)} settings={state.settings} />
            <Surface title={t('discovery.discovered')} flush>
              {state.settings.enabled && can('discovery.lookUp') && <LookUpForm />}
              <DiscoveredTable rows={state.discovered} />
            </Surface>
            <PublishedCard state={state} />
          </Stack>
        )}
      </QueryResult>
    </>
  );
}

function SettingsCard({ settings }: Pick<DiscoveryState, 'settings'>) {
  const { t } = useTranslation();
  const can = useCan();
  const disabled = !can('discovery.configure');
  const form = useForm({
    enabled: settings.enabled,
    only: settings.only.join(', '),
    except: settings.except.join(', '),
  });
  const { enabled, only, except } = form.values;
  const edited = { enabled, only: splitList(only), except: splitList(except) };
  const isChanged = (['enabled', 'only', 'except'] as const).some(
    (name) => String(edited[name]) !== String(settings[name]),
  );
  return (
    <Card title={t('discovery.settings')}>
      <Switch
        label={t('discovery.enabled')}
        checked={enabled}
        onChange={({ currentTarget }) => form.setValues({ enabled: currentTarget.checked })}
        disabled={disabled}
      />
      {enabled &&
        (['only', 'except'] as const).map((name) => (
          <TextInput
            key={name}
            label={t(`discovery.${name}`)}
            placeholder="partner.example, .ministry.example"
            {...form.field(name)}
            disabled={disabled}
          />
        ))}
      {isChanged && (
        <Group>
          <ReasonButton
            button={<SecondaryButton>{t('discovery.save.action')}</SecondaryButton>}
            {...dialogTexts(t, 'discovery.save')}
            onConfirm={(reason) => api.discovery.configure.mutate({ settings: edited, reason })}
            invalidates={[trpc.discovery]}
          />
        </Group>
      )}
    </Card>
  );
}

function LookUpForm() {
  const { t } = useTranslation();
  const form = useForm({ domain: '' });
  const lookUp = useAction(() => api.discovery.lookUp.mutate({ domain: form.values.domain.trim() }), {
    invalidates: [trpc.discovery],
  });
  return (
    <Stack gap="xs" px="md" pb="md">
      <InlineForm onSubmit={form.onSubmit(() => lookUp.mutate())}>
        <TextInput label={t('discovery.lookUpDomain')} {...form.field('domain')} required />
        <SecondaryButton type="submit" loading={lookUp.isPending}>
          {t('discovery.lookUp')}
        </SecondaryButton>
      </InlineForm>
      <Findings action={lookUp} />
    </Stack>
  );
}

type ReviewAction = 'approve' | 'reject' | 'forget';

type DiscoveredDomain = DiscoveryState['discovered'][number];

const discoveryStatus = ({ pending, isCovered, keys }: DiscoveredDomain) => {
  if (pending) return { text: 'discovery.pending', tone: 'warn' } as const;
  if (!isCovered) return { text: 'discovery.excluded', tone: 'none' } as const;
  const isUsable = keys.some(({ problem }) => !problem);
  return isUsable
    ? ({ text: 'certificateState.usable', tone: 'good' } as const)
    : ({ text: 'certificateState.notUsable', tone: 'none' } as const);
};

function DiscoveredTable({ rows }: { rows: readonly DiscoveredDomain[] }) {
  const { t } = useTranslation();
  const [openKey, setOpenKey] = useState<string>();
  const openRow = rows.find(({ domain }) => domain === openKey);
  return (
    <>
      <DataTable<DiscoveredDomain>
        bare
        name={t('discovery.discovered')}
        rows={rows.toSorted((a, b) => Number(!a.pending) - Number(!b.pending))}
        columns={[
          { label: t('list.domain'), value: (row) => row.domain },
          { label: t('certificate.origin'), value: (row) => row.via.toUpperCase(), filter: true },
          keysColumn(t, (row) => row),
          badgeColumn(
            t('list.state'),
            (row) => t(discoveryStatus(row).text),
            (row) => discoveryStatus(row).tone,
          ),
        ]}
        rowKey={(row) => row.domain}
        onOpen={(row) => setOpenKey(row.domain)}
        openKey={openKey}
        rowActions={(row) => <ReviewButtons row={row} />}
        empty={
          <Hint px="md" pb="md">
            {t('discovery.none')}
          </Hint>
        }
      />
      {openRow && (
        <SidePanel title={openRow.domain} onClose={() => setOpenKey(undefined)}>
          <DomainLink domain={openRow.domain} />
          {!openRow.isCovered && <Hint>{t('discovery.notCovered')}</Hint>}
          <StatementKeys statement={openRow} />
          <SigningKey value={openRow.signingKey} />
          {openRow.pending && (
            <Notice tone="warn" title={t('discovery.pending')}>
              <StatementKeys statement={openRow.pending} />
              <SigningKey value={openRow.pending.signingKey} />
            </Notice>
          )}
          <Group gap="xs">
            <ReviewButtons row={openRow} />
          </Group>
        </SidePanel>
      )}
    </>
  );
}

function ReviewButtons({ row: { domain, pending } }: { row: DiscoveredDomain }) {
  const { t } = useTranslation();
  const can = useCan();
  // The dialog keeps the key that it was opened for, even if the list is refreshed meanwhile.
  const [review, setReview] = useState<{ action: ReviewAction; signingKey: string } | null>(null);
  const actions: ReviewAction[] = pending ? ['approve', 'reject', 'forget'] : ['forget'];
  return (
    <>
      {can('discovery.review') &&
        actions.map((action) => {
          const Button = action === 'approve' ? RowButton : DangerButton;
          return (
            <Button key={action} onClick={() => setReview({ action, signingKey: pending?.signingKey ?? '' })}>
              {t(`discovery.${action}.action`)}
            </Button>
          );
        })}
      {review && (
        <ReasonDialog
          {...dialogTexts(t, `discovery.${review.action}`, { domain })}
          onConfirm={(reason) => {
            const { action, signingKey } = review;
            return action === 'forget'
              ? api.discovery.forget.mutate({ domain, reason })
              : api.discovery.review.mutate({ domain, signingKey, approve: action === 'approve', reason });
          }}
          dangerous={review.action !== 'approve'}
          onClose={() => setReview(null)}
          invalidates={[trpc.discovery]}
        >
          {review.action !== 'forget' && <SigningKey value={review.signingKey} />}
        </ReasonDialog>
      )}
    </>
  );
}
