/** The rule book: what holds now, the draft of what will, the difference between both, and a dry run. */

import { Button, Group, Stack, Tabs } from '@mantine/core';
import { IconListDetails, IconPencil } from '@tabler/icons-react';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import type { PolicyState, RuleBook } from '../../api/types.ts';
import { HistoryLink } from '../../auth/history-link.tsx';
import { useMay } from '../../auth/use-session.ts';
import { Teaching } from '../../components/empty-state.tsx';
import { Notice } from '../../components/notice.tsx';
import { OrganisationChoice } from '../../components/organisation-choice.tsx';
import { PageHead } from '../../components/page-head.tsx';
import { Waiting } from '../../components/query-result.tsx';
import { fullTime } from '../../components/time.tsx';
import { DraftComparison } from './draft-comparison.tsx';
import { DraftDifference } from './draft-diff.tsx';
import { DraftNotice } from './draft-notice.tsx';
import { DryRun } from './dry-run.tsx';
import { conditionKindsQuery } from './editor/condition-kinds.ts';
import { DraftEditor } from './editor/draft-editor.tsx';
import { useWhoseRules, WhoseRules } from './editor/policy-scope.ts';
import { RuleCards } from './editor/rule-card.tsx';
import { NoticesTab } from './notices/notices-tab.tsx';
import { BookNotes } from './rule-set-notes.tsx';
import { UndoButton } from './undo-button.tsx';
import './policy.css';
import { Hint } from '../../components/text.tsx';

export function RulesPage() {
  const { t } = useTranslation();
  const [organisation, setOrganisation] = useState('');
  const whose = organisation === '' ? undefined : organisation;
  const query = useQuery({
    queryKey: ['policy', organisation],
    queryFn: () => api.policy.state.query(whose === undefined ? undefined : { organisation: whose }),
  });
  const kinds = useQuery(conditionKindsQuery);
  return (
    <>
      <PageHead title={t('rules.title')} lead={t('rules.lead')} />
      <OrganisationChoice
        label={t('organisation.whoseRules')}
        none={t('organisation.commonRules')}
        value={organisation}
        onChange={setOrganisation}
      />
      <WhoseRules value={whose}>
        <Waiting query={kinds}>
          {() => (
            <Waiting query={query}>{(state) => <RuleBookView key={organisation} state={state} />}</Waiting>
          )}
        </Waiting>
      </WhoseRules>
    </>
  );
}

function RuleBookView({ state }: { state: PolicyState }) {
  const { t } = useTranslation();
  const may = useMay();
  const [editing, setEditing] = useState(false);
  const [tab, setTab] = useState<string>(state.draft === null ? 'published' : 'draft');
  const start = state.draft?.book ?? state.published?.book ?? { version: 1, commands: {}, rules: [] };
  if (editing) {
    return (
      <DraftEditor
        book={start}
        version={state.version}
        onClose={() => {
          setEditing(false);
          setTab('draft');
        }}
      />
    );
  }
  const edit = may('policy.saveDraft') && (
    <Button leftSection={<IconPencil size={16} aria-hidden />} onClick={() => setEditing(true)}>
      {t(state.draft === null ? 'rules.change' : 'rules.goOn')}
    </Button>
  );
  const shown = state.draft === null && (tab === 'draft' || tab === 'difference') ? 'published' : tab;
  return (
    <Stack gap="md">
      {state.draft !== null && <DraftNotice state={state} />}
      <Tabs value={shown} onChange={(value) => setTab(value ?? 'published')}>
        <Group justify="space-between" gap="sm" align="flex-end">
          <Tabs.List>
            <Tabs.Tab value="published">{t('rules.published')}</Tabs.Tab>
            {state.draft !== null && <Tabs.Tab value="draft">{t('rules.draft')}</Tabs.Tab>}
            {state.draft !== null && <Tabs.Tab value="difference">{t('rules.difference')}</Tabs.Tab>}
            {may('policy.explain') && <Tabs.Tab value="try">{t('rules.try')}</Tabs.Tab>}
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
              <WeakCiphersNotice book={state.draft.book} />
              <RuleCards rules={state.draft.book.rules} />
            </Tabs.Panel>
            <Tabs.Panel value="difference" pt="md">
              <Stack gap="md">
                <DraftComparison />
                <DraftDifference before={state.published?.source ?? ''} after={state.draft.source} />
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
  const { t, i18n } = useTranslation();
  const whose = useWhoseRules();
  if (published === null || published.book.rules.length === 0) {
    return (
      <Teaching icon={<IconListDetails />} title={t('rules.none.title')}>
        {t('rules.none.text')}
      </Teaching>
    );
  }
  return (
    <Stack gap="sm">
      {isCommon && <Notice tone="calm" title={t('organisation.usesCommon')} />}
      <Hint>
        {t('rules.publishedBy', {
          time: fullTime(published.atMs, i18n.language),
          by: published.by,
          position: published.position,
        })}
        {published.reason !== '' && ` — ${published.reason}`}
      </Hint>
      <WeakCiphersNotice book={published.book} />
      <BookNotes told={published} />
      <RuleCards
        rules={published.book.rules}
        asideOf={({ name }) => <HistoryLink of="rule" id={name} {...(!isCommon && whose)} />}
      />
    </Stack>
  );
}

function WeakCiphersNotice({ book }: { book: RuleBook }) {
  const { t } = useTranslation();
  const ciphers = book.weakCiphers ?? [];
  if (ciphers.length === 0) return null;
  return <Notice tone="warn" title={t('weakCiphers.on', { ciphers: ciphers.join(', ').toUpperCase() })} />;
}
