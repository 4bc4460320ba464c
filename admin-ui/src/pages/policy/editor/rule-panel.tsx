/** The menu that adds a rule from a template, and the side panel that edits a rule. */

import { Button, Group, Menu, Stack } from '@mantine/core';
import { Fragment } from 'react';
import { useTranslation } from 'react-i18next';
import { useCan } from '#ui/auth/use-session.ts';
import { AddButton, SecondaryButton } from '#ui/components/buttons.tsx';
import { ErrorNotice, Notice } from '#ui/components/notice.tsx';
import { SidePanel } from '#ui/components/side-panel.tsx';
import { Hint, Problems } from '#ui/components/text.tsx';
import { RuleSetNamesProvider } from './policy-context.ts';
import { hasEmptyValue, RuleEditor } from './rule-editor.tsx';
import { RULE_TEMPLATES, type RuleTemplate } from './rule-templates.ts';
import type { Draft } from './use-draft.ts';
import type { RuleEditing } from './use-rule-editing.ts';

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
