/** Adds a rule from a template, and edits a rule in the side panel. Every change goes straight into the unsaved edits. */
import { Button, Group, Menu, Stack } from '@mantine/core';
import { Fragment, useState } from 'react';
import { useTranslation } from 'react-i18next';
import type { Rule } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { AddButton, SecondaryButton } from '#ui/components/buttons.tsx';
import { ErrorNotice, Notice } from '#ui/components/notice.tsx';
import { SidePanel } from '#ui/components/side-panel.tsx';
import { Hint, Problems } from '#ui/components/text.tsx';
import { RuleSetNamesProvider } from './policy-context.ts';
import { hasEmptyValue, RuleEditor } from './rule-editor.tsx';
import { findRulePosition } from './rule-position.ts';
import {
  enteredValues,
  RULE_TEMPLATES,
  type RuleTemplate,
  ruleFromTemplate,
  uniqueName,
} from './rule-templates.ts';
import type { Draft } from './use-draft.ts';

const VALUES_CHARS_MAX = 80; // A rule's name is limited to 200 characters.

/** The open rule is either new, or has an `original` to restore on Cancel. */
type OpenRule = { readonly index: number } & (
  | { readonly template: RuleTemplate }
  | { readonly original: Rule }
);

export type RuleEditing = ReturnType<typeof useRuleEditing>;

export function useRuleEditing(draft: Draft) {
  const { t } = useTranslation();
  const [openRule, setOpenRule] = useState<OpenRule | null>(null);
  const { rules } = draft.ruleSet;
  const setRules = (next: Rule[]): void => draft.change((ruleSet) => ({ ...ruleSet, rules: next }));
  const generateName = (template: RuleTemplate, rule: Rule, otherRules: readonly Rule[]): string => {
    const value = enteredValues(rule).join(', ').slice(0, VALUES_CHARS_MAX);
    const key = `ruleTemplates.${template}`;
    return uniqueName(
      otherRules,
      t(value === '' ? `${key}.title` : [`${key}.name`, `${key}.title`], { value }),
    );
  };
  const insert = (template: RuleTemplate, rule: Rule, otherRules: readonly Rule[]): void => {
    const index = findRulePosition(otherRules, rule);
    setRules(otherRules.toSpliced(index, 0, rule));
    setOpenRule({ index, template });
  };
  return {
    openRule,
    add(template: RuleTemplate): void {
      const rule = { name: '', ...ruleFromTemplate(template, rules) };
      insert(template, { ...rule, name: generateName(template, rule, rules) }, rules);
    },
    edit: (index: number): void => setOpenRule({ index, original: rules[index]! }),
    /** A new rule's position follows its content, and so does its name until the operator types one. */
    change(rule: Rule): void {
      if (!openRule) return;
      if ('original' in openRule) {
        setRules(rules.with(openRule.index, rule));
        return;
      }
      const otherRules = rules.toSpliced(openRule.index, 1);
      const hasGeneratedName =
        rule.name === generateName(openRule.template, rules[openRule.index]!, otherRules);
      insert(
        openRule.template,
        hasGeneratedName ? { ...rule, name: generateName(openRule.template, rule, otherRules) } : rule,
        otherRules,
      );
    },
    cancel(): void {
      if (openRule)
        setRules(
          'original' in openRule
            ? rules.with(openRule.index, openRule.original)
            : rules.toSpliced(openRule.index, 1),
        );
      setOpenRule(null);
    },
    close: (): void => setOpenRule(null),
  };
}

export function AddRuleMenu({ onAdd }: { onAdd(template: RuleTemplate): void }) {
  const { t } = useTranslation();
  return (
    <Menu position="bottom-start">
      <Menu.Target>
        <AddButton>{t('rules.add')}</AddButton>
      </Menu.Target>
      <Menu.Dropdown maw="calc(100vw - 1rem)">
        {(Object.keys(RULE_TEMPLATES) as RuleTemplate[]).map((template) => (
          <Fragment key={template}>
            {(template === 'exempt' || template === 'blank') && <Menu.Divider />}
            <Menu.Item onClick={() => onAdd(template)}>{t(`ruleTemplates.${template}.title`)}</Menu.Item>
          </Fragment>
        ))}
      </Menu.Dropdown>
    </Menu>
  );
}

interface RulePanelProps {
  readonly draft: Draft;
  readonly editing: RuleEditing;
  onPublish(): void;
}

export function RulePanel({ draft, editing, onPublish }: RulePanelProps) {
  const { t } = useTranslation();
  const canPublish = useCan()('policy.publish');
  const { openRule } = editing;
  const { rules, commands } = draft.ruleSet;
  const rule = openRule && rules[openRule.index];
  if (!openRule || !rule) return null;
  const template = 'template' in openRule ? openRule.template : null;
  const next = rules[openRule.index + 1];
  const problems = draft.ruleProblems(rule);
  return (
    <SidePanel title={t(template ? 'rules.add' : 'rules.editTitle')} onClose={editing.close}>
      {template && (
        <Hint>
          {t(`ruleTemplates.${template}.text`)}{' '}
          {next && t('rules.insertedAbove', { position: openRule.index + 1, rule: next.name })}
        </Hint>
      )}
      <RuleSetNamesProvider value={draft.ruleSet}>
        <RuleEditor rule={rule} commands={Object.keys(commands)} onChange={editing.change} />
      </RuleSetNamesProvider>
      <Stack gap="xs" className="sg-panel-buttons">
        <Problems
          problems={problems.length > 0 && hasEmptyValue(rule.when) ? [t('rules.valueMissing')] : problems}
        />
        <ErrorNotice error={draft.save.error} />
        {draft.problems.some((problem) => draft.findRule(problem)?.name !== rule.name) && (
          <Notice tone="bad" title={t('rules.problemsElsewhere')} />
        )}
        <Group justify="flex-end" gap="sm">
          <SecondaryButton onClick={editing.cancel}>{t('cancel')}</SecondaryButton>
          <SecondaryButton onClick={editing.close}>{t('rules.done')}</SecondaryButton>
          {canPublish && draft.isEdited && !draft.isOutdated && (
            <Button loading={draft.save.isPending} onClick={onPublish}>
              {t('rules.publish')}
            </Button>
          )}
        </Group>
      </Stack>
    </SidePanel>
  );
}
