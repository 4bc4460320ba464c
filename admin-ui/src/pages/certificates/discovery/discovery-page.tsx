/** Domain key discovery: its settings, the domains that it has found, and our own. */
import { Group, Stack, Switch, TextInput } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import type { DiscoveryState } from '../../../api/types.ts';
import { useCan } from '../../../auth/use-session.ts';
import { RowButton, SecondaryButton } from '../../../components/buttons.tsx';
import { dialogTexts, ReasonButton, ReasonDialog } from '../../../components/form-dialog.tsx';
import { InlineForm } from '../../../components/forms.tsx';
import { Card, PageHeader, Surface } from '../../../components/layout.tsx';
import { RowList } from '../../../components/lists.tsx';
import { Notice } from '../../../components/notice.tsx';
import { QueryResult } from '../../../components/query-result.tsx';
import { Hint, RowTitle } from '../../../components/text.tsx';
import { useAction } from '../../../components/use-action.ts';
import { splitList, useForm } from '../../../components/use-form.ts';
import { PublishedCard } from './published-card.tsx';
import { DISCOVERY, Findings, SigningKey, StatementKeys } from './statement.tsx';

export function DiscoveryPage() {
  const { t } = useTranslation();
  const can = useCan();
  const query = useQuery({ queryKey: DISCOVERY, queryFn: () => api.discovery.state.query() });
  return (
    <>
      <PageHeader title={t('discovery.title')} lead={t('discovery.lead')} />
      <QueryResult query={query}>
        {(state) => (
          <Stack gap="md">
            <SettingsCard key={JSON.stringify(state.settings)} settings={state.settings} />
            <Surface title={t('discovery.discovered')} flush>
              {state.settings.enabled && can('discovery.lookUp') && <LookUpForm />}
              <RowList
                name={t('discovery.discovered')}
                rows={state.discovered.toSorted((a, b) => Number(!a.pending) - Number(!b.pending))}
                columns={[{ label: t('list.name'), value: ({ domain }) => domain }]}
                renderRow={(row) => <DiscoveredDomain key={row.domain} row={row} />}
                empty={<Hint className="sg-row">{t('discovery.none')}</Hint>}
              />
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
            invalidates={[DISCOVERY]}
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
    invalidates: [DISCOVERY],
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

type Step = 'approve' | 'reject' | 'forget';

function DiscoveredDomain({ row }: { row: DiscoveryState['discovered'][number] }) {
  const { t } = useTranslation();
  const can = useCan();
  const { domain, via, isCovered, pending } = row;
  // The dialog keeps the key that it was opened for, even if the list is refreshed meanwhile.
  const [open, setOpen] = useState<{ step: Step; signingKey: string } | null>(null);
  const steps: Step[] = pending ? ['approve', 'reject', 'forget'] : ['forget'];
  return (
    <Stack className="sg-row" gap="xs">
      <RowTitle long>
        {domain} · {via.toUpperCase()}
      </RowTitle>
      {!isCovered && <Hint>{t('discovery.notCovered')}</Hint>}
      <StatementKeys statement={row} />
      {pending && (
        <Notice tone="warn" title={t('discovery.pending')}>
          <StatementKeys statement={pending} />
        </Notice>
      )}
      {can('discovery.review') && (
        <Group gap="xs">
          {steps.map((step) => (
            <RowButton key={step} onClick={() => setOpen({ step, signingKey: pending?.signingKey ?? '' })}>
              {t(`discovery.${step}.action`)}
            </RowButton>
          ))}
        </Group>
      )}
      {open && (
        <ReasonDialog
          {...dialogTexts(t, `discovery.${open.step}`, { domain })}
          onConfirm={(reason) => {
            const { step, signingKey } = open;
            return step === 'forget'
              ? api.discovery.forget.mutate({ domain, reason })
              : api.discovery.review.mutate({ domain, signingKey, approve: step === 'approve', reason });
          }}
          onClose={() => setOpen(null)}
          invalidates={[DISCOVERY]}
        >
          {open.step !== 'forget' && <SigningKey value={open.signingKey} />}
        </ReasonDialog>
      )}
    </Stack>
  );
}
