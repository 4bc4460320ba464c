/** The policy: the rules and their settings, the unpublished changes, and a dry run. The API calls a rule set `book`. */

import { Group, SegmentedControl, Stack, Tabs } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { getRouteApi } from '@tanstack/react-router';
import { lazy, Suspense, useState } from 'react';
import { useTranslation } from 'react-i18next';
import { VIEWED_AT } from '#ui/api/past.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { PolicyState, RuleSet } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { formatDateTime } from '#ui/components/format.tsx';
import { Card, PageHeader } from '#ui/components/layout.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { OrganisationSelect } from '#ui/components/organisation-select.tsx';
import { LoadingSkeleton, QueryResult } from '#ui/components/query-result.tsx';
import { Hint } from '#ui/components/text.tsx';
import { DraftComparison } from './draft-comparison.tsx';
import { DraftDiff } from './draft-diff.tsx';
import { DraftErrors, DraftNotice } from './draft-notices.tsx';
import { conditionKindsQuery } from './editor/condition-kinds.ts';
import { MissingConversationRule } from './editor/conversations.tsx';
import { PolicyScope } from './editor/policy-context.ts';
import { isQuestionRule } from './editor/question-rule.ts';
import { SourceTab } from './editor/source-tab.tsx';
import { TemplateUpdateNotice } from './editor/template-update.tsx';
import { type Draft, EMPTY_RULE_SET, useDraft } from './editor/use-draft.ts';
import { type RuleEditing, useRuleEditing } from './editor/use-rule-editing.ts';
import { AddExemption, ExemptionTable } from './exemptions.tsx';
import { getLinkedRule } from './linked-rule.ts';
import { type DraftAction, DraftDialog } from './publishing.tsx';
import { RuleChanges } from './rule-changes.tsx';
import { AddRuleMenu, RulePanel } from './rule-panel.tsx';
import { RuleSetNotes } from './rule-set-findings.tsx';
import { RuleTable } from './rule-table.tsx';
import { UndoButton } from './undo-button.tsx';
import './policy.css';

const route = getRouteApi('/rules');

// Most visits need only the rules.
const SettingsTab = lazy(async () => ({ default: (await import('./editor/settings-tab.tsx')).SettingsTab }));
const DryRun = lazy(async () => ({ default: (await import('./dry-run.tsx')).DryRun }));
const NoticesTab = lazy(async () => ({ default: (await import('./notices-tab.tsx')).NoticesTab }));

export function PolicyPage() {
  const { t } = useTranslation();
  const { organisation } = route.useSearch();
  const navigate = route.useNavigate();
  const query = useQuery(
    trpc.policy.state.queryOptions(organisation === undefined ? undefined : { organisation }),
  );
  const kinds = useQuery(conditionKindsQuery);
  return (
    <>
      <PageHeader title={t('rules.title')} lead={t('rules.lead')} />
      <OrganisationSelect
        label={t('organisation.whoseRules')}
        emptyLabel={t('organisation.commonRules')}
        value={organisation ?? ''}
        onChange={(name) =>
          void navigate({ search: (search) => ({ ...search, organisation: name || undefined }) })
        }
      />
      <PolicyScope value={organisation}>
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

/** The tabs, with the keys of their labels. */
const TABS = {
  rules: 'rules.tab',
  settings: 'rules.settings',
  yaml: 'rules.asSource',
  changes: 'rules.difference',
  test: 'rules.try',
  notifications: 'notices.tab',
};
type Tab = keyof typeof TABS;

const EDITING_TABS: readonly Tab[] = ['rules', 'settings', 'yaml'];

const hasUnpublishedChanges = (state: PolicyState, draft: Draft): boolean =>
  state.draft !== null || draft.isEdited;

function useTab(state: PolicyState, draft: Draft) {
  const can = useCan();
  const hasChanges = hasUnpublishedChanges(state, draft);
  const { tab: requested } = route.useSearch();
  const navigate = route.useNavigate();
  const tabs = (Object.keys(TABS) as Tab[]).filter(
    (name) => (name !== 'changes' || hasChanges) && (name !== 'test' || can('policy.explain')),
  );
  const showTab = (tab: string | null): void =>
    void navigate({
      search: (search) => ({ ...search, tab: tab ?? undefined }),
      replace: true,
      resetScroll: false,
    });
  return {
    tabs,
    // The other tabs cannot show YAML that has not been parsed.
    tab: draft.source === undefined ? (tabs.find((name) => name === requested) ?? 'rules') : 'yaml',
    select(tab: string | null): void {
      if (draft.source === undefined) showTab(tab);
      else draft.parseSource.mutate(undefined, { onSuccess: (isValid) => isValid && showTab(tab) });
    },
  };
}

/** Chooses between the draft and the published rules. */
function useShownRules(state: PolicyState, draft: Draft) {
  const can = useCan();
  const hasChanges = hasUnpublishedChanges(state, draft);
  // Read-only operators, past views and links from a message start on the published rules.
  const [prefersDraft, setPrefersDraft] = useState(
    () => can('policy.saveDraft') && VIEWED_AT === null && !(hasChanges && getLinkedRule()),
  );
  if (!hasChanges && !prefersDraft && draft.isEditable) setPrefersDraft(true); // So that the next edit is shown.
  const isDraft = hasChanges && (prefersDraft || draft.source !== undefined);
  const workingDraft = isDraft || !hasChanges ? draft : null;
  const saved = (isDraft && state.draft) || state.published;
  return {
    isDraft,
    setPrefersDraft,
    /** Null while the published rules are shown although there are changes. */
    workingDraft,
    editableDraft: workingDraft?.isEditable ? workingDraft : null,
    saved,
    ruleSet: workingDraft?.ruleSet ?? saved?.book ?? EMPTY_RULE_SET,
  };
}

type ShownRules = ReturnType<typeof useShownRules>;

/** The action whose dialog is open. Publishing and scheduling save the edits first. */
function useDraftAction(state: PolicyState, draft: Draft, editing: RuleEditing) {
  const [action, setAction] = useState<DraftAction | null>(null);
  const startAction = (name: DraftAction['name']): void => {
    if (name !== 'publish' && name !== 'schedule') setAction({ name, version: state.version });
    else
      draft.save.mutate(undefined, {
        onSuccess(version) {
          if (version === null) return;
          editing.close();
          setAction({ name, version });
        },
      });
  };
  return { action, startAction, closeAction: () => setAction(null) };
}

function RuleSetView({ state }: { state: PolicyState }) {
  const { t } = useTranslation();
  const draft = useDraft(state);
  const editing = useRuleEditing(draft, state.defaults);
  const hasChanges = hasUnpublishedChanges(state, draft);
  const { tabs, tab, select } = useTab(state, draft);
  const shown = useShownRules(state, draft);
  const { workingDraft, editableDraft, saved, ruleSet } = shown;
  const showsToolbar = EDITING_TABS.includes(tab) && (hasChanges || draft.isEditable);
  const { action, startAction, closeAction } = useDraftAction(state, draft, editing);
  const [openedTabs, setOpenedTabs] = useState([tab]); // Their forms keep their input.
  if (!openedTabs.includes(tab)) setOpenedTabs([...openedTabs, tab]);
  return (
    <Tabs
      value={tab}
      onChange={select}
      keepMounted={false}
      activateTabWithKeyboard={draft.source === undefined}
    >
      <Stack gap="md">
        <Tabs.List>
          {tabs.map((name) => (
            <Tabs.Tab key={name} value={name}>
              {t(TABS[name])}
            </Tabs.Tab>
          ))}
        </Tabs.List>
        {showsToolbar && (
          <Group gap="sm" mih={40}>
            {editableDraft && tab === 'rules' && (
              <>
                <AddRuleMenu draft={editableDraft} editing={editing} updates={saved?.templateUpdates ?? []} />
                <AddExemption draft={editableDraft} />
              </>
            )}
            {!state.draft?.schedule && !draft.isEdited && <UndoButton state={state} />}
            {hasChanges && <VersionSwitch shown={shown} disabled={draft.source !== undefined} />}
          </Group>
        )}
        {hasChanges && (
          <div className="sg-draft-bar">
            <DraftNotice state={state} draft={draft} onAction={startAction} />
          </div>
        )}
        <DraftErrors draft={draft} />
        <Tabs.Panel value="rules">
          <RulesTab state={state} shown={shown} editing={editing} />
        </Tabs.Panel>
        <Tabs.Panel value="settings">
          <Suspense fallback={<LoadingSkeleton />}>
            <SettingsTab ruleSet={ruleSet} draft={editableDraft} />
          </Suspense>
        </Tabs.Panel>
        <Tabs.Panel value="yaml">
          <SourceTab saved={saved?.source ?? ''} draft={workingDraft} />
        </Tabs.Panel>
        {hasChanges && (
          <Tabs.Panel value="changes">
            <ChangesTab state={state} draft={draft} />
          </Tabs.Panel>
        )}
        {tabs.includes('test') && (
          <Tabs.Panel value="test" keepMounted={openedTabs.includes('test')}>
            <Stack gap="md">
              {draft.isEdited && <Notice tone="warn" title={t('rules.saveToTest')} />}
              <Suspense fallback={<LoadingSkeleton />}>
                <DryRun key={String(state.draft !== null)} hasDraft={state.draft !== null} />
              </Suspense>
            </Stack>
          </Tabs.Panel>
        )}
        <Tabs.Panel value="notifications" keepMounted={openedTabs.includes('notifications')}>
          <Suspense fallback={<LoadingSkeleton />}>
            <NoticesTab />
          </Suspense>
        </Tabs.Panel>
      </Stack>
      <RulePanel draft={draft} editing={editing} onPublish={() => startAction('publish')} />
      {action && <DraftDialog state={state} draft={draft} action={action} onClose={closeAction} />}
    </Tabs>
  );
}

function RulesTab({
  state,
  shown,
  editing,
}: {
  state: PolicyState;
  shown: ShownRules;
  editing: RuleEditing;
}) {
  const { t } = useTranslation();
  const { isDraft, workingDraft, editableDraft, saved, ruleSet } = shown;
  const asksSenders = ruleSet.rules.some((rule) => isQuestionRule(rule) && !rule.disabled && !rule.monitor);
  return (
    <Stack gap="sm">
      {state.isCommon && !isDraft && <Notice tone="calm" title={t('organisation.usesCommon')} />}
      <WeakCiphersNotice ruleSet={ruleSet} />
      {asksSenders && !state.hasAnswerPage && <Notice tone="calm">{t('rules.noAnswerPage')}</Notice>}
      {saved && !workingDraft?.isEdited && <AnalysisNotices saved={saved} draft={editableDraft} />}
      <RuleTable
        state={state}
        rules={ruleSet.rules}
        draft={editableDraft}
        openIndex={editing.openRule?.index}
        onOpen={editing.edit}
      />
      <ExemptionTable rules={ruleSet.rules} draft={editableDraft} />
      {ruleSet.stripAutomaticMessages && <Hint long>{t('stripAutomaticMessages.note')}</Hint>}
      <PublishedBy state={state} />
    </Stack>
  );
}

function VersionSwitch({ shown, disabled }: { shown: ShownRules; disabled: boolean }) {
  const { t } = useTranslation();
  return (
    <SegmentedControl
      ml="auto"
      aria-label={t('rules.view')}
      disabled={disabled}
      value={shown.isDraft ? 'draft' : 'published'}
      onChange={(version) => shown.setPrefersDraft(version === 'draft')}
      data={['published', 'draft'].map((value) => ({ value, label: t(`rules.${value}`) }))}
    />
  );
}

/** The gateway's findings about a saved rule set. With a draft, they can be fixed here. */
function AnalysisNotices({ saved, draft }: { saved: NonNullable<ShownRules['saved']>; draft: Draft | null }) {
  return (
    <>
      <RuleSetNotes ruleSet={saved} />
      {saved.lacksConversationRule && <MissingConversationRule draft={draft} />}
      {saved.templateUpdates.map((update) => (
        <TemplateUpdateNotice key={update.template} update={update} draft={draft} />
      ))}
    </>
  );
}

function ChangesTab({ state, draft }: { state: PolicyState; draft: Draft }) {
  const { t } = useTranslation();
  const { published, draft: saved, version } = state;
  return (
    <Stack gap="md">
      <Card title={t('ruleChanges.title')}>
        <RuleChanges before={published?.book ?? EMPTY_RULE_SET} after={draft.ruleSet} />
      </Card>
      {saved && !draft.isEdited ? (
        <>
          <DraftComparison version={version} />
          <DraftDiff before={published?.source ?? ''} after={saved.source} />
        </>
      ) : (
        <Hint>{t('rules.saveToCompare')}</Hint>
      )}
    </Stack>
  );
}

function PublishedBy({ state: { published } }: { state: PolicyState }) {
  const { t } = useTranslation();
  if (published === null) return null;
  const { atMs, by, position, reason } = published;
  return (
    <Hint long>
      {t('rules.publishedBy', { time: formatDateTime(atMs), by, position })}
      {reason !== '' && ` — ${reason}`}
    </Hint>
  );
}

function WeakCiphersNotice({ ruleSet }: { ruleSet: RuleSet }) {
  const { t } = useTranslation();
  const ciphers = ruleSet.weakCiphers ?? [];
  if (ciphers.length === 0) return null;
  return <Notice tone="warn" title={t('weakCiphers.on', { ciphers: ciphers.join(', ').toUpperCase() })} />;
}
