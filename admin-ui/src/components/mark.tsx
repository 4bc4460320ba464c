/** A coloured dot and a word: the state of a thing, readable without the colour. */
import type { ReactNode } from 'react';

export type Tone = 'good' | 'warn' | 'bad' | 'calm' | 'none';

interface MarkProps {
  readonly tone: Tone;
  /** A whole sentence, which may take several lines. */
  readonly wraps?: boolean;
  readonly children: ReactNode;
}

export function Mark({ tone, wraps = false, children }: MarkProps) {
  return (
    <span className="sg-mark" data-tone={tone} data-wraps={wraps || undefined}>
      {children}
    </span>
  );
}
