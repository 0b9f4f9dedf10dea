-- CHANGE_LOG: Records and looks up when keys and caches were last invalidated.


























































local value_key, lease_key = KEYS[1], KEYS[2] or ARGV[#ARGV]

local format, sub = string.format, string.sub
local floor = math.floor


local MAX_PUBLISHED_BYTES = 4096

local function is_error(reply)
  return type(reply) == 'table' and reply.err
end

local clock = redis.pcall('TIME')
if is_error(clock) then
  error('UNDONE ' .. clock.err, 0)
end
local now = clock[1] * 1000 + floor(clock[2] / 1000)



local function zero_pad(n, width)
  local low = n % 100000000
  return sub(format('%08d%08d', (n - low) / 100000000, low), 17 - width)
end




local find = string.find

local HEADER_LENGTH = 99
local NO_OWNER = '--------------------------------'
local NO_EPOCH = '0000000000000000'
local NO_SEQ = '0000000000'
local NO_MILLIS = NO_EPOCH
local MAX_SEQ = 9999999999
local MAX_SCHEMA_VERSION = 2147483647




local MAX_CONFIRMS = 3

local HEADER_PATTERN =
  '^PDK1 ([0-9]+) ([VN])[C%-][T%-]%- ([0-9]+) ([0-9]+) ([0-9]+) ([0-9a-f]+) ([0-9]+)'
  .. ' ([0-9]+)\n$'
local RECORD_PATTERN = '^([0-9a-f%-]+) ([0-9a-f]+) ([0-9]+) ([0-9]+) ([0-9]+) ([0-9]+) ([01]) '
  .. '([0-9a-f%-]+)'






local function parse_number(text)
  if text and #text <= 16 and find(text, '^[0-9]+$') then
    return text + 0
  end
  return nil
end


local function to_digits(n)
  local text = zero_pad(n, 16)
  return sub(text, find(text, '[1-9]') or 16)
end

local has_written = false



local function raise(reply)
  if has_written then
    error('PARTIAL ' .. reply.err, 0)
  end
  error('UNDONE ' .. reply.err, 0)
end

local function read(...)
  local reply = redis.pcall(...)
  if is_error(reply) then
    raise(reply)
  end
  return reply
end

local function write(...)
  local reply = redis.pcall(...)
  if is_error(reply) then
    raise(reply)
  end
  has_written = true
  return reply
end

local function is_out_of_memory(reply)
  return find(reply.err, 'OOM ', 1, true)
end

local function is_wrong_type(reply)
  return find(reply.err, 'WRONGTYPE', 1, true)
end


local function ttl_at_least(millis)
  local ttl_left = read('PTTL', lease_key)
  return ttl_left < millis and millis or ttl_left
end




local function parse_header(head, value_length)
  local matched, match_end, length_digits, kind, soft_expiry, load_start, load_time, epoch, seq,
    schema_version = find(head, HEADER_PATTERN)
  if not matched or match_end ~= HEADER_LENGTH or #length_digits ~= 4 or #soft_expiry ~= 16
    or #load_start ~= 16 or #load_time ~= 10 or #epoch ~= 16 or #seq ~= 10
    or #schema_version ~= 10 then
    return nil
  end
  local header_length = length_digits + 0
  if header_length < HEADER_LENGTH or header_length > value_length then
    return nil
  end

  if kind == 'N' and value_length > header_length then
    return nil
  end
  if schema_version + 0 > MAX_SCHEMA_VERSION then
    return nil
  end


  return {soft_expiry = soft_expiry + 0, epoch = epoch, seq = seq + 0, identity = sub(head, 16, 98)}
end



local function read_header()
  local head = redis.pcall('GETRANGE', value_key, '0', '98')
  if is_error(head) then
    if is_wrong_type(head) then
      return nil
    end
    raise(head)
  end
  if #head < HEADER_LENGTH then
    return nil
  end
  return parse_header(head, read('STRLEN', value_key))
end



local function parse_record(text)
  if is_error(text) then
    if not is_wrong_type(text) then
      raise(text)
    end
    text = false
  end
  local matched, match_end, owner, epoch, seq, deadline, duration, hold_off, awaited, degraded_owner
  if text then
    matched, match_end, owner, epoch, seq, deadline, duration, hold_off, awaited, degraded_owner =
      find(text, RECORD_PATTERN)
  end
  if not matched or #owner ~= 32 or #epoch ~= 16 or #seq ~= 10 or #deadline ~= 16 or #duration ~= 16
    or #hold_off ~= 16 or #degraded_owner ~= 32
    or (#text > match_end and sub(text, match_end + 1, match_end + 1) ~= ' ') then
    return {
      absent = true, text = '', owner = NO_OWNER, epoch = NO_EPOCH, seq = 0, millis_left = 0,
      live = false, hold_off = 0, awaited = '0', degraded_owner = NO_OWNER,
    }
  end
  local millis_left = deadline - now
  return {
    absent = false,
    text = text,
    owner = owner,
    epoch = epoch,
    seq = epoch == NO_EPOCH and 0 or seq + 0,
    millis_left = millis_left,


    live = epoch ~= NO_EPOCH and millis_left > 0 and millis_left <= duration + 0,
    hold_off = hold_off + 0,
    awaited = awaited,
    degraded_owner = degraded_owner,
  }
end



local function format_record(grant, deadline_digits, duration_digits, hold_off_digits, awaited_flag)
  return grant .. ' ' .. deadline_digits .. ' ' .. duration_digits .. ' ' .. hold_off_digits .. ' '
    .. awaited_flag .. ' ' .. NO_OWNER
end




local function seq_that_stored(record, digest)
  return sub(record.text, 148, 187) == digest
    and parse_number(sub(record.text, 189, 198)) or nil
end



local function expected_expiry(record)
  return parse_number(sub(record.text, 234, 249)) or 0
end



local function should_still_exist(record)
  return now < expected_expiry(record)
end




local function tally_of(record)
  return parse_number(sub(record.text, 251, 266)) or 0
end



local function is_exclusive(record)
  return sub(record.text, 268, 268) == '1'
end






local function doubt_of(record)
  return sub(record.text, 270, 270)
end



local function with_field(fields, position, content)
  local padded = fields
    .. sub(' ---------------------------------------- 0000000000 ----------------'
      .. ' ---------------- 0000000000000000 0000000000000000 0 - ', #fields - 146 + 1)
  return sub(padded, 1, position - 1) .. content .. sub(fields, position + #content)
end



local function set_value(bytes, ttl)
  local reply
  if ttl == '0' then
    reply = redis.pcall('SET', value_key, bytes)
  else
    reply = redis.pcall('SET', value_key, bytes, 'PX', ttl)
  end
  if is_error(reply) then
    if is_out_of_memory(reply) then
      return false
    end
    raise(reply)
  end
  has_written = true
  return true
end

local function is_owned_by(record, owner)
  return owner ~= NO_OWNER and record.owner == owner
end


local notification = ''



local function notify_waiters(record, publish_mode)
  if record.awaited ~= '1' then
    return
  end
  if publish_mode == 'S' then
    redis.pcall('SPUBLISH', lease_key, notification)
  else
    redis.pcall('PUBLISH', lease_key, notification)
  end
end





local function notify_near_caches(reply, change_channel, message)
  if change_channel ~= '' and is_error(redis.pcall('PUBLISH', change_channel, message)) then
    return {reply, change_channel, message}
  end
  return reply
end


local function write_hold_off(deadline)
  write('SET', lease_key,
    format_record(NO_OWNER .. ' ' .. NO_EPOCH .. ' ' .. NO_SEQ, NO_MILLIS, NO_MILLIS,
      zero_pad(deadline, 16), '0'),
    'PX', to_digits(deadline - now))
end

local function status_reply(status)
  return status .. ' ' .. clock[1] .. ' ' .. clock[2]
end



local function process_identity()


  local matched, match_end, address = string.find(tostring(math), '^table: 0x(%x+)$')
  if not address or #address ~= 12 or _VERSION ~= 'Lua 5.1' then
    return ''
  end


  if string.find(' 55555 7ffff aaaaa fffff ', string.sub(address, 1, 5), 1, true) then
    return ''
  end
  return redis.sha1hex(address)
end

local log_key = value_key

local CAPACITY, TTL_MILLIS, CHECK_INTERVAL_MICROS = 16384, 3600000, 250000
local ZERO = '0000000000000000'
local now_micros = clock[1] * 1000000 + clock[2]



local function read_number(field)
  return parse_number(read('HGET', log_key, sub(field, 1)))
end

local function info_value(info, pattern)
  local matched, match_end, value = find(type(info) == 'string' and info or '', sub(pattern, 1))
  return value or ''
end



write('HDEL', log_key, 'none')
local since, checked, position =
  read_number('since'), read_number('checked'), read_number('position') or 0
local generation = read('HGET', log_key, 'generation')

local function mark_incomplete_until(time)
  since = since and since > time and since or time
  write('HSET', log_key, 'since', zero_pad(since, 16))
end



if not since or not checked or now_micros < checked
  or now_micros - checked >= CHECK_INTERVAL_MICROS then
  local server_info, replication_info =
    redis.pcall('INFO', 'server'), redis.pcall('INFO', 'replication')
  local current_generation = sub(info_value(server_info, '\nrun_id:(%x+)'), 1) .. ' '
    .. sub(info_value(replication_info, '\nmaster_replid:(%x+)'), 1)
  if not since then

    mark_incomplete_until(now_micros)
  elseif current_generation ~= generation then


    local uptime = parse_number(info_value(server_info, '\nuptime_in_seconds:(%d+)')) or 0
    local never_promoted = find(info_value(replication_info, '\nmaster_replid2:(%x+)'), '^0+$')
    mark_incomplete_until(
      never_promoted and uptime > 0 and (clock[1] - uptime + 1) * 1000000 or now_micros)
  end
  generation = current_generation
  write('HSET', log_key, 'checked', zero_pad(now_micros, 16), 'generation', sub(generation, 1))
  write('PEXPIRE', log_key, to_digits(TTL_MILLIS))
end



local identity = generation == ' ' and sub(process_identity(), 1) or ''
if identity ~= read('HGET', log_key, 'process') then
  mark_incomplete_until(now_micros)
  write('HSET', log_key, 'process', identity)
end




local function append_to_ring(change)
  position = (position + 1) % CAPACITY
  local slot = '#' .. to_digits(position)
  local oldest = read('HGET', log_key, slot)
  write('HSET', log_key, slot, sub(change, 1), 'position', to_digits(position))
  local entry = oldest and read('HGET', log_key, sub(oldest, 1, 16))
  if entry and sub(entry, 1, 16) == sub(oldest, 17) then
    mark_incomplete_until(parse_number(sub(entry, 1, 16)))
    write('HDEL', log_key, sub(oldest, 1, 16))
  end
end

local reply = zero_pad(now_micros, 16)
for i = 1, #ARGV do
  local request = ARGV[i]
  local subject, writer = sub(request, 2, 17), sub(request, 18, 33)


  local entry = read('HGET', log_key, subject) or ZERO .. ZERO .. ZERO
  local same_writer = writer ~= ZERO and sub(entry, 17, 32) == writer
  local last_change, last_change_by_other =
    parse_number(sub(entry, 1, 16)), same_writer and sub(entry, 33) or sub(entry, 1, 16)
  if sub(request, 1, 17) == 'R' .. ZERO then
    mark_incomplete_until(now_micros)
  elseif sub(request, 1, 1) == 'R' then
    local time = zero_pad(last_change > now_micros and last_change or now_micros, 16)
    append_to_ring(subject .. time)
    write('HSET', log_key, subject, time .. writer .. last_change_by_other)
  end
  reply = reply
    .. (parse_number(last_change_by_other) > since and last_change_by_other or zero_pad(since, 16))
end
return reply
