/** The rule set as YAML: the expert view. */
import { Anchor, List, Stack } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useRef } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { previewKey, trpc } from '#ui/api/query-client.ts';
import { problemText } from '#ui/api/reasons.ts';
import type { SourceProblem } from '#ui/api/types.ts';
import { QueryResult } from '#ui/components/query-result.tsx';
import type { Draft } from './use-draft.ts';

const ROWS_MIN = 14;
const ROWS_MAX = 32;

/** `saved` is the source to show unless there are edits. Without `draft`, it is read-only. */
export function SourceTab({ saved, draft }: { saved: string; draft: Draft | null }) {
  const isGenerated = draft?.isEdited === true && draft.source === undefined;
  const generated = useQuery({
    queryKey: previewKey(trpc.policy.sourceOf, isGenerated && draft.ruleSet),
    queryFn: () => api.policy.sourceOf.mutate({ book: { ...draft?.ruleSet } }),
    enabled: isGenerated,
    gcTime: 0,
  });
  const source = draft?.source ?? (isGenerated ? generated.data?.source : saved);
  if (source === undefined) return <QueryResult query={generated}>{() => null}</QueryResult>;
  return (
    <Stack gap="sm">
      <SourceEditor
        source={source}
        problems={generated.data?.problems ?? draft?.problems ?? []}
        onChange={draft?.isEditable ? draft.changeSource : undefined}
      />
    </Stack>
  );
}

interface SourceEditorProps {
  readonly source: string;
  readonly problems: readonly SourceProblem[];
  readonly onChange: ((source: string) => void) | undefined;
}

/** The source editor, with line numbers that mark the lines with problems. */
function SourceEditor({ source, problems, onChange }: SourceEditorProps) {
  const { t } = useTranslation();
  const textareaRef = useRef<HTMLTextAreaElement>(null);
  const gutterRef = useRef<HTMLDivElement>(null);
  const lines = source.split('\n');
  const problemLines = new Set(problems.map((problem) => problem.line));
  const goToLine = (line: number): void => {
    const start = lines.slice(0, line - 1).join('\n').length + (line > 1 ? 1 : 0);
    textareaRef.current?.focus();
    textareaRef.current?.setSelectionRange(start, start + (lines[line - 1]?.length ?? 0));
  };
  return (
    <>
      {problems.length > 0 && (
        <List size="sm" spacing={4}>
          {problems.map((problem) => (
            <List.Item key={`${problem.line} ${problem.path} ${problem.message}`}>
              <Anchor component="button" type="button" size="sm" onClick={() => goToLine(problem.line)}>
                {t('rules.lineNumber', { line: problem.line })}
              </Anchor>
              : {problem.path !== '' && <code>{problem.path}</code>} {problemText(problem, t)}
            </List.Item>
          ))}
        </List>
      )}
      <div className="sg-surface sg-source-editor">
        <div ref={gutterRef} className="sg-line-numbers" aria-hidden>
          {lines.map((_, index) => (
            // biome-ignore lint/suspicious/noArrayIndexKey: lines are identified only by position.
            <div key={index} data-wrong={problemLines.has(index + 1)}>
              {index + 1}
            </div>
          ))}
        </div>
        <textarea
          ref={textareaRef}
          aria-label={t('rules.asSource')}
          value={source}
          readOnly={!onChange}
          onChange={(event) => onChange?.(event.currentTarget.value)}
          onScroll={(event) => {
            if (gutterRef.current) gutterRef.current.scrollTop = event.currentTarget.scrollTop;
          }}
          spellCheck={false}
          wrap="off"
          rows={Math.min(ROWS_MAX, Math.max(ROWS_MIN, lines.length + 1))}
        />
      </div>
    </>
  );
}
