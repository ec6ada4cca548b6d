import { hookStories } from './hook-stories.ts';
import { testStories } from './test-stories.ts';

testStories(hookStories);
