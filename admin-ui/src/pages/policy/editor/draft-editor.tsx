/** Edits a draft rule set as cards or as source, and saves it as a whole. In the API, `book` is the rule set and `doubts` are warnings. */
import { Anchor, Button, Group, List, SegmentedControl, Stack } from '@mantine/core';
import { useMutation } from '@tanstack/react-query';
import { useRef, useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import { invalidate } from '../../../api/query-client.ts';
import type { RuleSet, SourceProblem } from '../../../api/types.ts';
import { SecondaryButton } from '../../../components/buttons.tsx';
import { ErrorNotice, Notice } from '../../../components/notice.tsx';
import { Hint } from '../../../components/text.tsx';
import { toast } from '../../../components/toast.tsx';
import { useAction } from '../../../components/use-action.ts';
import { usePolicyScope } from './policy-context.ts';
import { RuleSetCards } from './rule-set-cards.tsx';

interface DraftEditorProps {
  readonly ruleSet: RuleSet;
  readonly version: number;
  onClose(): void;
}

export function DraftEditor({ ruleSet, version, onClose }: DraftEditorProps) {
  const { t } = useTranslation();
  const draft = useDraft(ruleSet, version, () => {
    toast(t('rules.saved'));
    onClose();
  });
  return (
    <Stack gap="md">
      <div className="sg-editor-bar">
        <SegmentedControl
          aria-label={t('rules.view')}
          value={draft.view}
          onChange={(view) => draft.show.mutate(view as 'cards' | 'source')}
          data={[
            { value: 'cards', label: t('rules.asCards') },
            { value: 'source', label: t('rules.asSource') },
          ]}
        />
        <Group gap="sm">
          <SecondaryButton onClick={onClose}>{t('cancel')}</SecondaryButton>
          <Button
            onClick={() => draft.save.mutate()}
            loading={draft.save.isPending}
            disabled={!draft.changed}
          >
            {t('rules.save')}
          </Button>
        </Group>
      </div>
      <Hint>{t('rules.editHelp')}</Hint>
      <ErrorNotice error={draft.save.error ?? draft.show.error} />
      {draft.problems.length > 0 && (
        <Notice tone="bad" title={t('rules.problems', { count: draft.problems.length })} />
      )}
      {draft.view === 'cards' ? (
        <RuleSetCards ruleSet={draft.ruleSet} problems={draft.problems} onChange={draft.setRuleSet} />
      ) : (
        <SourceEditor source={draft.source} problems={draft.problems} onChange={draft.setSource} />
      )}
    </Stack>
  );
}

type View = 'cards' | 'source';

/** The state of a draft in its two views, cards and source, which the server's parser keeps in sync. */
function useDraft(start: RuleSet, version: number, onSaved: () => void) {
  const scope = usePolicyScope();
  const [view, setView] = useState<View>('cards');
  const [ruleSet, setRuleSet] = useState(start);
  const [source, setSource] = useState('');
  const [problems, setProblems] = useState<readonly SourceProblem[]>([]);

  /** Parses the source and shows its problems. Returns null if it is invalid. */
  const readSource = async (): Promise<RuleSet | null> => {
    const response = await api.policy.checkSource.mutate({ source });
    setProblems([...response.problems, ...response.doubts]);
    if (response.book !== null) setRuleSet(response.book);
    return response.book;
  };
  /** Generates the source from the rule set and shows its problems. */
  const writeSource = async (): Promise<boolean> => {
    const response = await api.policy.sourceOf.mutate({ book: { ...ruleSet } });
    setSource(response.source);
    setProblems([...response.problems, ...response.doubts]);
    return response.problems.length === 0;
  };
  const show = useAction(async (nextView: View) => {
    if (nextView === view) return;
    if (nextView === 'source') await writeSource();
    else if ((await readSource()) === null) return;
    setView(nextView);
  });
  const save = useMutation({
    mutationFn: async () => {
      const toSave = view === 'source' ? await readSource() : (await writeSource()) ? ruleSet : null;
      if (toSave === null) return false;
      await api.policy.saveDraft.mutate({ ...scope, book: toSave, version });
      return true;
    },
    onSuccess: async (saved) => {
      if (!saved) return;
      await invalidate(['policy']);
      onSaved();
    },
  });
  return {
    view,
    show,
    ruleSet,
    setRuleSet,
    source,
    setSource,
    problems,
    save,
    changed: view === 'source' || ruleSet !== start,
  };
}

interface SourceEditorProps {
  readonly source: string;
  readonly problems: readonly SourceProblem[];
  onChange(source: string): void;
}

/** The source editor, with line numbers that mark the lines with problems. */
function SourceEditor({ source, problems, onChange }: SourceEditorProps) {
  const { t } = useTranslation();
  const area = useRef<HTMLTextAreaElement>(null);
  const numbers = useRef<HTMLDivElement>(null);
  const lines = source.split('\n');
  const problemLines = new Set(problems.map((problem) => problem.line));
  const goTo = (line: number): void => {
    const start = lines.slice(0, line - 1).join('\n').length + (line > 1 ? 1 : 0);
    area.current?.focus();
    area.current?.setSelectionRange(start, start + (lines[line - 1]?.length ?? 0));
  };
  return (
    <>
      {problems.length > 0 && (
        <List size="sm" spacing={4}>
          {problems.map((problem) => (
            <List.Item key={`${problem.line} ${problem.path} ${problem.message}`}>
              <Anchor component="button" type="button" size="sm" onClick={() => goTo(problem.line)}>
                {t('rules.lineNumber', { line: problem.line })}
              </Anchor>
              : {problem.path !== '' && <code>{problem.path}</code>} {problem.message}
            </List.Item>
          ))}
        </List>
      )}
      <div className="sg-surface sg-source-editor">
        <div ref={numbers} className="sg-line-numbers" aria-hidden>
          {lines.map((_, index) => (
            // biome-ignore lint/suspicious/noArrayIndexKey: a line is its number.
            <div key={index} data-wrong={problemLines.has(index + 1)}>
              {index + 1}
            </div>
          ))}
        </div>
        <textarea
          ref={area}
          aria-label={t('rules.asSource')}
          value={source}
          onChange={(event) => onChange(event.currentTarget.value)}
          onScroll={(event) => {
            if (numbers.current) numbers.current.scrollTop = event.currentTarget.scrollTop;
          }}
          spellCheck={false}
          wrap="off"
          rows={Math.min(32, Math.max(14, lines.length + 1))}
        />
      </div>
    </>
  );
}
