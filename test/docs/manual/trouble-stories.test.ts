import { troubleStories } from './trouble-stories.ts';
import { testStories } from './test-stories.ts';

testStories(troubleStories);
