/** The settings that apply to all rules. They belong to the rule set, and are published with it. */

import { Stack } from '@mantine/core';
import type { TFunction } from 'i18next';
import { useTranslation } from 'react-i18next';
import { problemText } from '#ui/api/reasons.ts';
import type { RuleSet, SourceProblem } from '#ui/api/types.ts';
import { CommandsEditor } from './commands-editor.tsx';
import { ConversationOptions } from './conversations.tsx';
import { NamesEditor } from './names-editor.tsx';
import {
  MeetingRequestsOption,
  RuleSetSwitch,
  WeakCiphersEditor,
  WinmailOption,
} from './rule-set-options.tsx';
import { withOptional } from './shared-fields.tsx';
import type { Draft } from './use-draft.ts';

const problemsOf = (part: 'lists' | 'days', problems: readonly SourceProblem[], t: TFunction): string[] =>
  problems.flatMap((problem) => {
    const [first, ...fieldPath] = problem.path.split('.');
    return first === part ? [`${fieldPath.join(' ')}: ${problemText(problem, t)}`] : [];
  });

/** Omits the key if there are no names, so that older gateways can still read the rule set. */
function withNames(ruleSet: RuleSet, part: 'lists' | 'days', named: Record<string, string[]>): RuleSet {
  const { [part]: _, ...others } = ruleSet;
  return Object.keys(named).length === 0 ? others : { ...others, [part]: named };
}

/** Without `draft`, the settings are read-only. */
export function SettingsTab({ ruleSet, draft }: { ruleSet: RuleSet; draft: Draft | null }) {
  const { t } = useTranslation();
  const problems = draft?.problems ?? [];
  const onChange: Draft['change'] = (update) => draft?.change(update);
  const set =
    <Key extends keyof RuleSet>(key: Key) =>
    (value: RuleSet[Key]) =>
      onChange((current) => ({ ...current, [key]: value }));
  return (
    <fieldset className="sg-fieldset" disabled={!draft?.isEditable}>
      <Stack gap="md">
        <CommandsEditor value={ruleSet.commands} onChange={set('commands')} />
        <RuleSetSwitch
          texts="commandsMayUnprotect"
          value={ruleSet.commandsMayUnprotect ?? false}
          onChange={set('commandsMayUnprotect')}
        />
        <ConversationOptions ruleSet={ruleSet} onChange={onChange} />
        <NamesEditor
          texts="lists"
          named={ruleSet.lists ?? {}}
          problems={problemsOf('lists', problems, t)}
          onChange={(lists) => onChange((current) => withNames(current, 'lists', lists))}
        />
        <NamesEditor
          texts="namedDays"
          named={ruleSet.days ?? {}}
          problems={problemsOf('days', problems, t)}
          onChange={(days) => onChange((current) => withNames(current, 'days', days))}
        />
        <RuleSetSwitch texts="autocrypt" value={ruleSet.autocrypt ?? true} onChange={set('autocrypt')} />
        <RuleSetSwitch texts="detachKeys" value={ruleSet.detachKeys ?? false} onChange={set('detachKeys')} />
        <RuleSetSwitch
          texts="contentNotices"
          value={ruleSet.contentNotices ?? true}
          onChange={(isOn) =>
            onChange((current) => withOptional(current, 'contentNotices', isOn ? '' : false))
          }
        />
        <RuleSetSwitch
          texts="stripAutomaticMessages"
          value={ruleSet.stripAutomaticMessages ?? false}
          onChange={(isOn) =>
            onChange((current) => withOptional(current, 'stripAutomaticMessages', isOn || ''))
          }
        />
        <MeetingRequestsOption
          value={ruleSet.meetingRequests ?? 'encrypted'}
          onChange={set('meetingRequests')}
        />
        <WinmailOption value={ruleSet.unpackWinmail} onChange={set('unpackWinmail')} />
        <WeakCiphersEditor value={ruleSet.weakCiphers ?? []} onChange={set('weakCiphers')} />
      </Stack>
    </fieldset>
  );
}
