import { clusterStories } from './cluster-stories.ts';
import { everydayStories } from './everyday-stories.ts';
import { extraStories } from './extra-stories.ts';
import { hookStories } from './hook-stories.ts';
import { receiverStories } from './receiver-stories.ts';
import { referenceStories } from './reference-stories.ts';
import type { Story } from './story.ts';
import { troubleStories } from './trouble-stories.ts';

export const stories: readonly Story[] = [
  ...everydayStories,
  ...troubleStories,
  ...clusterStories,
  ...referenceStories,
  ...receiverStories,
  ...hookStories,
  ...extraStories,
];
