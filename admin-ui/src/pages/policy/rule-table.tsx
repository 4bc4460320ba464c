/** The rules in the order of evaluation, with the number of recent messages that each decided. */

import { Switch, VisuallyHidden } from '@mantine/core';
import {
  IconArrowBarToDown,
  IconArrowBarToUp,
  IconArrowDown,
  IconArrowUp,
  IconCopy,
  IconListDetails,
  IconPencil,
  IconTrash,
} from '@tabler/icons-react';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import type { PolicyState, Rule } from '#ui/api/types.ts';
import { HistoryLink } from '#ui/auth/history-link.tsx';
import { IconButton } from '#ui/components/buttons.tsx';
import { EmptyList } from '#ui/components/layout.tsx';
import type { Column } from '#ui/components/list-view.ts';
import { DataTable } from '#ui/components/lists.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { RowMenu } from '#ui/components/row-menu.tsx';
import { SidePanel } from '#ui/components/side-panel.tsx';
import { Caption, Problems, StatusBadge } from '#ui/components/text.tsx';
import { describeRule } from './describe-rule.ts';
import { useConditionKinds } from './editor/condition-kinds.ts';
import { usePolicyScope } from './editor/policy-context.ts';
import { isQuestionRule } from './editor/question-rule.ts';
import { uniqueName } from './editor/rule-templates.ts';
import type { Draft } from './editor/use-draft.ts';
import { withOptional } from './editor/with-optional.ts';
import { getLinkedRule } from './linked-rule.ts';
import { RuleChips, RuleSentence } from './rule-chips.tsx';
import { useRuleHits } from './rule-hits.tsx';
import { findDirection, ruleSentence } from './rule-sentence.ts';

interface Row {
  readonly rule: Rule;
  readonly index: number;
  /** The rule's name, prefixed with its index if the name is a duplicate. */
  readonly key: string;
  /** An earlier rule takes some of the mail in its direction. */
  readonly followsOthers: boolean;
}

function toRows(rules: readonly Rule[]): Row[] {
  const names = new Set<string>();
  const directions = new Set<string | undefined>();
  return rules.map((rule, index) => {
    const key = names.has(rule.name) ? `${index}\n${rule.name}` : rule.name;
    names.add(rule.name);
    const direction = findDirection(rule);
    const followsOthers =
      direction === undefined ? directions.size > 0 : directions.has(direction) || directions.has(undefined);
    if (!rule.disabled && !rule.monitor && !isQuestionRule(rule)) directions.add(direction);
    return { rule, index, key, followsOthers };
  });
}

interface RuleTableProps {
  readonly state: PolicyState;
  readonly rules: readonly Rule[];
  /** Null makes the table read-only. */
  readonly draft: Draft | null;
  readonly openIndex: number | undefined;
  onOpen(index: number): void;
}

export function RuleTable({ state, rules, draft, openIndex, onOpen }: RuleTableProps) {
  const { t } = useTranslation();
  const scope = usePolicyScope();
  const hits = useRuleHits(state);
  const [linkedRule] = useState(getLinkedRule);
  const [moved, setMoved] = useState<{ rule: string; position: number } | null>(null);
  const [viewed, setViewed] = useState<Rule | null>(null);
  const rows = toRows(rules);
  const publishedNames = new Set(state.published?.book.rules.map(({ name }) => name));
  const openKey = rows[openIndex ?? -1]?.key ?? linkedRule;
  const update = (change: (current: Rule[]) => Rule[]): void =>
    draft?.change((ruleSet) => ({ ...ruleSet, rules: change(ruleSet.rules) }));
  const move = ({ rule, index }: Row, to: number): void => {
    update((current) => current.toSpliced(index, 1).toSpliced(to, 0, rule));
    setMoved({ rule: rule.name, position: to + 1 });
  };
  const columns: Column<Row>[] = [...useRuleColumns(draft, linkedRule, update), ...hits.columns];
  return (
    <>
      {hits.warning && <Notice tone="warn" title={hits.warning} />}
      <DataTable
        name={t('rules.tab')}
        ordered
        rows={rows}
        columns={columns}
        rowKey={({ key }) => key}
        openKey={openKey}
        followKey={openIndex === undefined ? (moved?.rule ?? linkedRule) : openKey}
        onOpen={({ rule, index }) => (draft ? onOpen(index) : setViewed(rule))}
        empty={<EmptyList icon={IconListDetails} topic="rules.none" />}
        rowActions={(row) => (
          <>
            {publishedNames.has(row.rule.name) && (
              <HistoryLink of="rule" id={row.rule.name} {...(!state.isCommon && scope)} />
            )}
            {draft && (
              <RuleActions
                row={row}
                lastIndex={rules.length - 1}
                move={move}
                update={update}
                onOpen={onOpen}
              />
            )}
          </>
        )}
      />
      {viewed && (
        <SidePanel title={viewed.name} onClose={() => setViewed(null)}>
          <RuleSentence rule={viewed} />
          <RuleChips rule={viewed} />
        </SidePanel>
      )}
      <VisuallyHidden role="status">{moved && t('ruleChanges.moved', moved)}</VisuallyHidden>
    </>
  );
}

function useRuleColumns(
  draft: Draft | null,
  linkedRule: string | undefined,
  update: RuleActionsProps['update'],
): Column<Row>[] {
  const { t } = useTranslation();
  const kinds = useConditionKinds();
  const stateLabel = ({ disabled, monitor }: Rule): string => {
    if (disabled) return t('rules.off');
    return t(monitor ? 'monitorRule.label' : 'rules.on');
  };
  return [
    {
      label: t('rules.column.rule'),
      value: ({ rule }) => rule.name,
      width: '22%',
      render: ({ rule, index }) => (
        <span className="sg-rule-name" ref={rule.name === linkedRule ? scrollIntoView : undefined}>
          <span>{index + 1}.</span> <b>{rule.name}</b>
        </span>
      ),
    },
    {
      label: t('rules.column.effect'),
      width: '52%',
      value: ({ rule, followsOthers }) => ruleSentence(rule, kinds, t, { followsOthers }),
      render: ({ rule, followsOthers }) => (
        <>
          <RuleSentence rule={rule} followsOthers={followsOthers} />
          {isQuestionRule(rule) && <Caption>{t('rules.anyPosition')}</Caption>}
          <Problems problems={draft?.ruleProblems(rule) ?? []} />
        </>
      ),
    },
    {
      label: t('rules.column.details'),
      hidden: true,
      value: ({ rule }) => describeRule(rule, kinds, t),
    },
    {
      label: t('rules.column.enabled'),
      value: ({ rule }) => stateLabel(rule),
      fit: 'nowrap',
      render: ({ rule, index }) =>
        draft ? (
          <Switch
            aria-label={t('rules.tool.enable', { rule: rule.name })}
            checked={!rule.disabled}
            onChange={({ currentTarget: { checked } }) =>
              update((current) => current.with(index, withOptional(rule, 'disabled', checked ? '' : true)))
            }
          />
        ) : (
          <StatusBadge tone={rule.disabled ? 'none' : 'good'}>{stateLabel(rule)}</StatusBadge>
        ),
    },
  ];
}

const scrollIntoView = (element: HTMLElement | null): void =>
  void element?.scrollIntoView({ block: 'center' });

interface RuleActionsProps {
  readonly row: Row;
  /** The index of the last rule. */
  readonly lastIndex: number;
  move(row: Row, to: number): void;
  update(change: (current: Rule[]) => Rule[]): void;
  onOpen(index: number): void;
}

function RuleActions({ row, lastIndex, move, update, onOpen }: RuleActionsProps) {
  const { t } = useTranslation();
  const { rule, index } = row;
  const label = (tool: string): string => t(`rules.tool.${tool}`, { rule: rule.name });
  const actions = {
    edit: () => onOpen(index),
    copy: () =>
      update((rules) => rules.toSpliced(index + 1, 0, { ...rule, name: uniqueName(rules, rule.name) })),
    top: () => move(row, 0),
    bottom: () => move(row, lastIndex),
    remove: () => update((rules) => rules.toSpliced(index, 1)),
  };
  // Not `disabled`, so that the button keeps the focus when the rule reaches the end of the list.
  const moveButtonProps = (to: number) =>
    to < 0 || to > lastIndex
      ? { 'aria-disabled': true, 'data-disabled': true }
      : { onClick: () => move(row, to) };
  return (
    <>
      <IconButton icon={IconArrowUp} label={label('up')} {...moveButtonProps(index - 1)} />
      <IconButton icon={IconArrowDown} label={label('down')} {...moveButtonProps(index + 1)} />
      <RowMenu
        label={label('more')}
        items={[
          { action: 'edit', icon: IconPencil, visible: true },
          { action: 'copy', icon: IconCopy, visible: true },
          { action: 'top', icon: IconArrowBarToUp, visible: index > 0 },
          { action: 'bottom', icon: IconArrowBarToDown, visible: index < lastIndex },
          { action: 'remove', icon: IconTrash, visible: true, dangerous: true },
        ]}
        getLabel={(action) => t(`rules.menu.${action}`)}
        onAction={(action) => actions[action]()}
      />
    </>
  );
}
