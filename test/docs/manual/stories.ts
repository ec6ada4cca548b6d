import { clusterStories } from './cluster-stories.ts';
import { everydayStories } from './everyday-stories.ts';
import type { Story } from './story.ts';
import { troubleStories } from './trouble-stories.ts';

export const stories: readonly Story[] = [...everydayStories, ...troubleStories, ...clusterStories];
