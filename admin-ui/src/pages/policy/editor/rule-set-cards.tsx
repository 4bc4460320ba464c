/** The draft's rules in order. They can be moved, added, copied and removed, and one at a time can be edited. */
import { Group, Stack } from '@mantine/core';
import { IconArrowDown, IconArrowUp, IconCopy, IconPencil, IconTrash } from '@tabler/icons-react';
import { memo, useCallback, useMemo, useRef, useState } from 'react';
import { flushSync } from 'react-dom';
import { useTranslation } from 'react-i18next';
import type { Rule, RuleSet, SourceProblem } from '../../../api/types.ts';
import { AddButton, IconButton, SecondaryButton } from '../../../components/buttons.tsx';
import { Notice } from '../../../components/notice.tsx';
import { BodyText } from '../../../components/text.tsx';
import { CommandsEditor } from './commands-editor.tsx';
import { NamesEditor } from './names-editor.tsx';
import { RuleSetNamesProvider } from './policy-context.ts';
import { RuleCard } from './rule-card.tsx';
import { RuleEditor } from './rule-editor.tsx';
import {
  MeetingRequestsOption,
  RuleSetSwitch,
  WeakCiphersEditor,
  WinmailOption,
} from './rule-set-options.tsx';

interface RuleSetCardsProps {
  readonly ruleSet: RuleSet;
  readonly problems: readonly SourceProblem[];
  onChange(change: (ruleSet: RuleSet) => RuleSet): void;
}

function uniqueName(ruleSet: RuleSet, baseName: string): string {
  const names = new Set(ruleSet.rules.map((rule) => rule.name));
  let name = baseName;
  for (let n = 2; names.has(name); n++) name = `${baseName} ${n}`;
  return name;
}

const ICONS = { edit: IconPencil, up: IconArrowUp, down: IconArrowDown, copy: IconCopy, remove: IconTrash };
type RuleTool = keyof typeof ICONS;
const TOOLS = Object.keys(ICONS) as RuleTool[];

const NO_PROBLEMS: readonly string[] = [];

function problemsByRule(problems: readonly SourceProblem[]): ReadonlyMap<number, readonly string[]> {
  const ruleProblems = new Map<number, string[]>();
  for (const { path, message } of problems) {
    const [part, index, ...fieldPath] = path.split('.');
    if (part !== 'rules' || index === undefined) continue;
    const known = ruleProblems.get(Number(index)) ?? [];
    ruleProblems.set(Number(index), [...known, `${fieldPath.join(' ')}: ${message}`]);
  }
  return ruleProblems;
}

const problemsOf = (part: 'lists' | 'days', problems: readonly SourceProblem[]): string[] =>
  problems.flatMap(({ path, message }) => {
    const [first, ...fieldPath] = path.split('.');
    return first === part ? [`${fieldPath.join(' ')}: ${message}`] : [];
  });

/** Omits the key if there are no names, so that older gateways can still read the rule set. */
function withNames(ruleSet: RuleSet, part: 'lists' | 'days', named: Record<string, string[]>): RuleSet {
  const { [part]: _, ...others } = ruleSet;
  return Object.keys(named).length === 0 ? others : { ...others, [part]: named };
}

const newRule = (name: string): Rule => ({
  name,
  when: { all: [{ direction: 'outgoing' }] },
  passes: [{ actions: [{ do: 'hold' }] }],
});

function applyTool(ruleSet: RuleSet, tool: RuleTool, index: number): Rule[] {
  const { rules } = ruleSet;
  const rule = rules[index]!;
  const without = rules.toSpliced(index, 1);
  if (tool === 'up') return without.toSpliced(index - 1, 0, rule);
  if (tool === 'down') return without.toSpliced(index + 1, 0, rule);
  if (tool === 'remove') return without;
  return rules.toSpliced(index + 1, 0, { ...structuredClone(rule), name: uniqueName(ruleSet, rule.name) });
}

/** Moves the focus with a rule, so that pressing the key again moves it further. At the end of the list, focuses *Edit*. */
function focusTool(card: Element | undefined, tool: RuleTool): void {
  const button = (one: RuleTool) => card?.querySelector<HTMLElement>(`[data-tool=${one}]:enabled`);
  (button(tool) ?? button('edit'))?.focus();
}

export function RuleSetCards({ ruleSet, problems, onChange }: RuleSetCardsProps) {
  const { t } = useTranslation();
  const [open, setOpen] = useState<number | null>(null);
  const list = useRef<HTMLOListElement>(null);
  const { rules } = ruleSet;
  const ruleProblems = useMemo(() => problemsByRule(problems), [problems]);
  // A stable callback, so that typing in one rule does not re-render a thousand others.
  const handleTool = useCallback(
    (tool: RuleTool, index: number): void => {
      flushSync(() => {
        if (tool !== 'edit') onChange((current) => ({ ...current, rules: applyTool(current, tool, index) }));
        setOpen(tool === 'edit' ? index : tool === 'copy' ? index + 1 : null);
      });
      if (tool === 'up' || tool === 'down')
        focusTool(list.current?.children[index + (tool === 'up' ? -1 : 1)], tool);
    },
    [onChange],
  );
  const set =
    <Key extends keyof RuleSet>(key: Key) =>
    (value: RuleSet[Key]) =>
      onChange((current) => ({ ...current, [key]: value }));
  const addAt = (index: number, text: string) => (
    <AddButton
      variant="default"
      onClick={() => {
        const rule = newRule(uniqueName(ruleSet, t('rules.newName')));
        onChange((current) => ({ ...current, rules: current.rules.toSpliced(index, 0, rule) }));
        setOpen(index);
      }}
    >
      {text}
    </AddButton>
  );
  const card = (rule: Rule, index: number) =>
    open === index ? (
      <li key={index} className="sg-surface sg-rule-open">
        <RuleEditor
          rule={rule}
          commands={Object.keys(ruleSet.commands)}
          problems={ruleProblems.get(index) ?? NO_PROBLEMS}
          onChange={(changed) =>
            onChange((current) => ({ ...current, rules: current.rules.with(index, changed) }))
          }
          onDone={() => setOpen(null)}
        />
      </li>
    ) : (
      <RuleSetCard
        key={index}
        rule={rule}
        index={index}
        isLast={index === rules.length - 1}
        problems={ruleProblems.get(index) ?? NO_PROBLEMS}
        onTool={handleTool}
      />
    );
  return (
    <Stack gap="md">
      <RuleSetNamesProvider value={ruleSet}>
        <ol className="sg-rules" ref={list}>
          {rules.map(card)}
        </ol>
      </RuleSetNamesProvider>
      <Group>
        {addAt(rules.length, t('rules.add'))}
        {addAt(0, t('rules.addFirst'))}
      </Group>
      <MeetingRuleSuggestion
        ruleSet={ruleSet}
        onAdd={(rule) => {
          const named = { ...rule, name: uniqueName(ruleSet, rule.name) };
          onChange((current) => ({ ...current, rules: [named, ...current.rules] }));
          setOpen(null); // The indexes of the other rules have shifted.
        }}
      />
      <CommandsEditor value={ruleSet.commands} onChange={set('commands')} />
      <RuleSetSwitch
        texts="commandsMayUnprotect"
        value={ruleSet.commandsMayUnprotect ?? false}
        onChange={set('commandsMayUnprotect')}
      />
      <NamesEditor
        texts="lists"
        named={ruleSet.lists ?? {}}
        problems={problemsOf('lists', problems)}
        onChange={(lists) => onChange((current) => withNames(current, 'lists', lists))}
      />
      <NamesEditor
        texts="namedDays"
        named={ruleSet.days ?? {}}
        problems={problemsOf('days', problems)}
        onChange={(days) => onChange((current) => withNames(current, 'days', days))}
      />
      <RuleSetSwitch texts="autocrypt" value={ruleSet.autocrypt ?? true} onChange={set('autocrypt')} />
      <RuleSetSwitch texts="detachKeys" value={ruleSet.detachKeys ?? false} onChange={set('detachKeys')} />
      <MeetingRequestsOption
        value={ruleSet.meetingRequests ?? 'encrypted'}
        onChange={set('meetingRequests')}
      />
      <WinmailOption value={ruleSet.unpackWinmail} onChange={set('unpackWinmail')} />
      <WeakCiphersEditor value={ruleSet.weakCiphers ?? []} onChange={set('weakCiphers')} />
    </Stack>
  );
}

interface RuleSetCardProps {
  readonly rule: Rule;
  readonly index: number;
  readonly isLast: boolean;
  readonly problems: readonly string[];
  onTool(tool: RuleTool, index: number): void;
}

/** A collapsed rule with its toolbar, which re-renders only when it changes. */
const RuleSetCard = memo(function RuleSetCard({ rule, index, isLast, problems, onTool }: RuleSetCardProps) {
  const { t } = useTranslation();
  const tools = (
    <Group gap={2} wrap="nowrap">
      {TOOLS.map((tool) => (
        <IconButton
          key={tool}
          icon={ICONS[tool]}
          label={t(`rules.tool.${tool}`, { rule: rule.name })}
          data-tool={tool}
          disabled={(tool === 'up' && index === 0) || (tool === 'down' && isLast)}
          onClick={() => onTool(tool, index)}
        />
      ))}
    </Group>
  );
  return <RuleCard rule={rule} number={index + 1} problems={problems} aside={tools} />;
});

const meetingRule = (name: string): Rule => ({
  name,
  when: { all: [{ direction: 'outgoing' }, { isCalendar: true }] },
  passes: [{ actions: [{ do: 'nothing' }] }],
});

function protectsMeetingRequests({ rules, meetingRequests }: RuleSet): boolean {
  if (meetingRequests !== undefined) return false; // The operator has made an explicit choice.
  const actions = rules.flatMap(({ passes }) => passes.flatMap((pass) => pass.actions));
  const protects = actions.some((action) => action.do === 'encrypt' || action.do === 'sign');
  return protects && !JSON.stringify(rules.map(({ when }) => when)).includes('"isCalendar"');
}

/** Suggests a rule that leaves meeting requests unchanged, as long as no rule tests for them. */
function MeetingRuleSuggestion({ ruleSet, onAdd }: { ruleSet: RuleSet; onAdd(rule: Rule): void }) {
  const { t } = useTranslation();
  if (!protectsMeetingRequests(ruleSet)) return null;
  return (
    <Notice tone="calm" title={t('rules.meetings.title')}>
      <Stack gap="xs" align="flex-start">
        <BodyText>{t('rules.meetings.text')}</BodyText>
        <SecondaryButton onClick={() => onAdd(meetingRule(t('rules.meetings.name')))}>
          {t('rules.meetings.add')}
        </SecondaryButton>
      </Stack>
    </Notice>
  );
}
