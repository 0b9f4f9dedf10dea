-- ADOPTED_MARK: Replaces lease records with eviction marks, or deletes them.
--
-- KEYS[i]    A lease record, or the key that shows a recent clear.
-- ARGV[1]    Its i-th letter is M if KEYS[i] gets a mark, or K if it gets one unless receipts
--            track its deletes (see adopted_fill.lua).
-- Reply      DONE.
-- Invariant  Afterwards, each key without a K holds a mark or does not exist. A full Redis gets no
--            marks, because they are written first: it refuses only a script's first write.
--            second_load.lua explains the mark, whose lifetime rules.lua repeats.

local unmarked = {}
for i, key in ipairs(KEYS) do
  local letter = string.sub(ARGV[1], i, i)
  local text = letter == 'K' and redis.pcall('GET', key)
  text = type(text) == 'string' and text or ''
  local doubt = string.sub(text, DOUBT.first, DOUBT.last)
  -- A load that follows a delete is stopped by a receipt. A confirming load notices deletes itself.
  local mark = doubt == 'D' and string.sub(text, CONFIRMS.first, CONFIRMS.last) or 'E'
  if (#text == 1 and tonumber(text)) or doubt == 'U' then
    -- The key stays as it is.
  elseif (letter ~= 'M' and letter ~= 'K') or redis.pcall('SET', key, mark, 'PX', '5000').err then
    unmarked[#unmarked + 1] = key
  end
end
if #unmarked > 0 then
  redis.call('DEL', unpack(unmarked))
end
return 'DONE'
