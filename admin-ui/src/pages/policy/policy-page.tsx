/** The policy: the published rule set, the draft, their diff and a dry run. The API calls a rule set `book`. */

import { Button, Group, Stack, Tabs } from '@mantine/core';
import { IconListDetails, IconPencil } from '@tabler/icons-react';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import type { PolicyState, RuleSet } from '../../api/types.ts';
import { HistoryLink } from '../../auth/history-link.tsx';
import { useCan } from '../../auth/use-session.ts';
import { formatDateTime } from '../../components/format.tsx';
import { EmptyList, PageHeader } from '../../components/layout.tsx';
import { Notice } from '../../components/notice.tsx';
import { OrganisationSelect } from '../../components/organisation-select.tsx';
import { QueryResult } from '../../components/query-result.tsx';
import { Hint } from '../../components/text.tsx';
import { DraftComparison } from './draft-comparison.tsx';
import { DraftDiff } from './draft-diff.tsx';
import { DryRun } from './dry-run.tsx';
import { conditionKindsQuery } from './editor/condition-kinds.ts';
import { DraftEditor } from './editor/draft-editor.tsx';
import { PolicyScope, usePolicyScope } from './editor/policy-context.ts';
import { RuleCards } from './editor/rule-card.tsx';
import { NoticesTab } from './notices-tab.tsx';
import { DraftNotice, RuleSetNotes, UndoButton } from './publishing.tsx';
import './policy.css';

export function PolicyPage() {
  const { t } = useTranslation();
  const [organisation, setOrganisation] = useState('');
  const scope = organisation === '' ? undefined : organisation;
  const query = useQuery({
    queryKey: ['policy', organisation],
    queryFn: () => api.policy.state.query(scope === undefined ? undefined : { organisation: scope }),
  });
  const kinds = useQuery(conditionKindsQuery);
  return (
    <>
      <PageHeader title={t('rules.title')} lead={t('rules.lead')} />
      <OrganisationSelect
        label={t('organisation.whoseRules')}
        none={t('organisation.commonRules')}
        value={organisation}
        onChange={setOrganisation}
      />
      <PolicyScope value={scope}>
        <QueryResult query={kinds}>
          {() => (
            <QueryResult query={query}>
              {(state) => <RuleSetView key={organisation} state={state} />}
            </QueryResult>
          )}
        </QueryResult>
      </PolicyScope>
    </>
  );
}

function RuleSetView({ state }: { state: PolicyState }) {
  const { t } = useTranslation();
  const can = useCan();
  const [editing, setEditing] = useState(false);
  const [tab, setTab] = useState<string>(state.draft === null ? 'published' : 'draft');
  const initialRuleSet = state.draft?.book ??
    state.published?.book ?? { version: 1, commands: {}, rules: [] };
  if (editing) {
    return (
      <DraftEditor
        ruleSet={initialRuleSet}
        version={state.version}
        onClose={() => {
          setEditing(false);
          setTab('draft');
        }}
      />
    );
  }
  const edit = can('policy.saveDraft') && (
    <Button leftSection={<IconPencil size={16} aria-hidden />} onClick={() => setEditing(true)}>
      {t(state.draft === null ? 'rules.change' : 'rules.goOn')}
    </Button>
  );
  const activeTab = state.draft === null && (tab === 'draft' || tab === 'difference') ? 'published' : tab;
  return (
    <Stack gap="md">
      {state.draft !== null && <DraftNotice state={state} />}
      <Tabs value={activeTab} onChange={(value) => setTab(value ?? 'published')}>
        <Group justify="space-between" gap="sm" align="flex-end">
          <Tabs.List>
            <Tabs.Tab value="published">{t('rules.published')}</Tabs.Tab>
            {state.draft !== null && <Tabs.Tab value="draft">{t('rules.draft')}</Tabs.Tab>}
            {state.draft !== null && <Tabs.Tab value="difference">{t('rules.difference')}</Tabs.Tab>}
            {can('policy.explain') && <Tabs.Tab value="try">{t('rules.try')}</Tabs.Tab>}
            <Tabs.Tab value="notices">{t('notices.tab')}</Tabs.Tab>
          </Tabs.List>
          {!state.draft?.schedule && (
            <Group gap="sm">
              <UndoButton state={state} />
              {edit}
            </Group>
          )}
        </Group>
        <Tabs.Panel value="published" pt="md">
          <Published state={state} />
        </Tabs.Panel>
        {state.draft !== null && (
          <>
            <Tabs.Panel value="draft" pt="md">
              <WeakCiphersNotice ruleSet={state.draft.book} />
              <RuleCards rules={state.draft.book.rules} />
            </Tabs.Panel>
            <Tabs.Panel value="difference" pt="md">
              <Stack gap="md">
                <DraftComparison />
                <DraftDiff before={state.published?.source ?? ''} after={state.draft.source} />
              </Stack>
            </Tabs.Panel>
          </>
        )}
        <Tabs.Panel value="try" pt="md">
          <DryRun hasDraft={state.draft !== null} />
        </Tabs.Panel>
        <Tabs.Panel value="notices" pt="md">
          <NoticesTab />
        </Tabs.Panel>
      </Tabs>
    </Stack>
  );
}

function Published({ state: { published, isCommon } }: { state: PolicyState }) {
  const { t } = useTranslation();
  const scope = usePolicyScope();
  if (published === null || published.book.rules.length === 0) {
    return <EmptyList icon={IconListDetails} topic="rules.none" />;
  }
  return (
    <Stack gap="sm">
      {isCommon && <Notice tone="calm" title={t('organisation.usesCommon')} />}
      <Hint>
        {t('rules.publishedBy', {
          time: formatDateTime(published.atMs),
          by: published.by,
          position: published.position,
        })}
        {published.reason !== '' && ` — ${published.reason}`}
      </Hint>
      <WeakCiphersNotice ruleSet={published.book} />
      <RuleSetNotes ruleSet={published} />
      <RuleCards
        rules={published.book.rules}
        asideOf={({ name }) => <HistoryLink of="rule" id={name} {...(!isCommon && scope)} />}
      />
    </Stack>
  );
}

function WeakCiphersNotice({ ruleSet }: { ruleSet: RuleSet }) {
  const { t } = useTranslation();
  const ciphers = ruleSet.weakCiphers ?? [];
  if (ciphers.length === 0) return null;
  return <Notice tone="warn" title={t('weakCiphers.on', { ciphers: ciphers.join(', ').toUpperCase() })} />;
}
