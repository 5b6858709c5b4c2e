namespace Tenet.Interop.Tests.Limits;

/// <summary>Every row of docs/operations/limits.md has a test, and so has every bound in docs/reference/memory.md.</summary>
public sealed class LimitsPageTests
{
    /// <summary>
    /// A row is named by its first cell that is not empty. The tests in this folder ask a real member with a memory limit. The others are for bounds
    /// that such a member does not reach in seconds.
    /// </summary>
    private static readonly (string Section, string Row, string Test)[] Entries =
    [
        ("gRPC", "size of a request as it is replicated", "RequestLimitTests.Requests_and_messages_have_a_largest_size"),
        ("gRPC", "size of a message, also after decompression", "RequestLimitTests.Requests_and_messages_have_a_largest_size"),
        ("gRPC", "message of a caller without a login, while authentication is on", "OversizedTests.A_gRPC_message_is_refused_by_its_header"),
        ("gRPC", "message for a method without keys, such as a login", "WithdrawalTests.A_large_message_needs_a_login_and_a_route_that_takes_keys"),
        ("gRPC", "operations in each list of a transaction", "RequestLimitTests.Transactions_and_leases_have_a_largest_size"),
        ("gRPC", "quotas for prefixes", "PrefixQuotaTests.Quotas_are_bounded"),
        ("gRPC", "lease TTL", "RequestLimitTests.Transactions_and_leases_have_a_largest_size"),
        ("gRPC", "entries that are committed and not applied", "RefusalTests.A_member_that_cannot_keep_up_refuses_new_requests_and_reads_on"),
        ("gRPC", "open calls of a connection", "RequestLimitTests.Flags_bound_the_open_calls_and_the_silence_of_a_connection"),
        ("gRPC", "time of a call", "RequestLimitTests.A_call_ends_at_its_deadline"),
        ("gRPC", "metadata of a call", "RequestLimitTests.Metadata_beyond_16_MiB_ends_its_stream_or_connection"),
        ("gRPC", "size of an answer", "MemoryTests.An_answer_of_more_than_2_GiB_is_refused"),
        ("gRPC", "size of an answer", "MemoryTests.An_answer_that_is_larger_than_the_memory_limit_arrives_whole"),
        ("gRPC", "pings during a call", "RequestLimitTests.Early_pings_end_their_connection"),
        ("gRPC", "pings without a call", "RequestLimitTests.Early_pings_end_their_connection"),
        ("gRPC", "silence of a connection", "RequestLimitTests.Flags_bound_the_open_calls_and_the_silence_of_a_connection"),
        ("gRPC", "cancelled calls whose handlers still run", "FloodTests.Compressed_writes_that_are_given_up_do_not_end_a_member"),
        ("gRPC", "cancelled calls whose handlers still run", "ConnectionLimitTests.Rapid_resets_have_a_bounded_cost_and_other_clients_are_served"),
        ("gRPC", "frames without data between two messages", "RequestLimitTests.Frames_without_data_end_their_connection"),
        ("gRPC", "data that arrives", "MemoryTests.Requests_that_stall_beyond_the_budget_end_and_a_whole_one_gets_its_turn"),
        ("gRPC", "data that arrives", "AbuseTests.A_client_that_sends_more_than_the_window_allows_is_stopped"),
        ("gRPC", "data for a caller that does not read", "MemoryTests.Unread_streams_hold_one_record_each_and_hold_up_no_other"),
        ("gRPC", "data for a caller that does not read", "WatchStreamTests.A_client_that_does_not_read_costs_a_bounded_queue_and_loses_nothing"),
        ("gRPC", "frames for a caller that does not read its socket", "FloodTests.Connections_that_are_not_read_do_not_end_a_member"),
        ("gRPC", "frames for a caller that does not read its socket", "ConnectionLimitTests.Settings_without_end_from_a_caller_that_does_not_read_are_not_read_either"),
        ("gRPC", "time without the first byte of a call, or with half of one", "HeaderBlocksTests.Half_a_block_is_overdue_after_five_minutes"),

        ("Memory", "memory that clients hold: requests, answers, watchers, connections", "MemoryTests.Unread_answers_beyond_the_budget_end_and_a_modest_caller_keeps_its_own"),
        ("Memory", "memory that clients hold: requests, answers, watchers, connections", "MemoryTests.Requests_that_stall_beyond_the_budget_end_and_a_whole_one_gets_its_turn"),
        ("Memory", "memory of clients at which any call can be shed", "MemoryTests.Small_calls_of_the_largest_holder_end_too_at_a_quarter_above_the_budget"),
        ("Memory", "slots of client connections (`tenet_memory_connections_max_bytes`)",
            "AdmissionRuleTests.As_many_get_in_as_the_page_of_limits_says_and_as_many_again_after_they_have_left"),
        ("Memory", "open connections after the key index has grown", "AdmissionRuleTests.Only_a_key_index_that_grows_far_into_their_memory_closes_the_newest_connections"),
        ("Memory", "connections beyond the slots", "FullServerTests.A_crowd_gets_no_handshake_while_a_health_check_does_and_who_is_in_is_served"),
        ("Memory", "connections beyond the slots", "FullServerTests.A_newcomer_makes_short_calls_and_watches_only_when_a_slot_is_free"),
        ("Memory", "key index, leases and users (`tenet_memory_state_max_bytes`)", "GrowthTests.A_full_index_refuses_growth_until_keys_are_deleted_and_compacted"),
        ("Memory", "key index, leases and users (`tenet_memory_state_max_bytes`)", "GrowthTests.A_full_index_of_235_MiB_refuses_growth_until_keys_are_deleted_and_compacted"),
        ("Memory", "deleted keys until their compaction", "WayOutTests.Deletions_stay_below_the_ceiling_also_when_they_come_at_once"),
        ("Memory", "stored data at a start", "WayOutTests.The_estimate_for_a_start_covers_what_the_data_needs"),
        ("Disk", "bytes in use of the database", "WayOutTests.A_full_disk_refuses_new_data_and_takes_the_steps_that_free_it"),
        ("Disk", "free space", "ClusterDiskTests.Without_a_majority_that_has_space_the_alarm_stops_writes_and_all_stay_ready"),
        ("Disk", "the log", "WayOutTests.The_log_is_purged_as_fast_as_it_is_written_and_the_short_history_is_reported"),
        ("Disk", "the log", "WayOutTests.A_log_that_must_stay_refuses_writes_before_its_disk_ends"),
        ("Memory", "keys of one lease", "GrowthTests.A_lease_takes_no_more_keys_than_its_revocation_can_delete"),
        ("Memory", "decoded fields of one request", "RequestMemoryTests.A_request_with_too_many_fields_is_refused_before_it_is_decoded"),
        ("Memory", "decoded fields of one request", "RequestMemoryTests.Many_large_nested_transactions_at_once_are_served_or_told_to_retry"),
        ("Memory", "one deletion or transaction", "GrowthTests.A_full_index_refuses_growth_until_keys_are_deleted_and_compacted"),
        ("Memory", "one deletion or transaction", "GrowthTests.A_deletion_of_760_000_keys_is_refused_and_one_of_710_000_is_carried_out"),
        ("Memory", "deletion of a role", "WayOutTests.A_role_with_too_many_users_is_deleted_after_some_have_lost_it"),
        ("Memory", "a range without a limit that is not sorted by key", "GrowthTests.A_full_index_of_235_MiB_refuses_growth_until_keys_are_deleted_and_compacted"),
        ("Memory", "entries that wait to be applied", "FloodTests.Writes_that_are_given_up_at_a_leader_without_a_majority_do_not_end_it"),
        ("Memory", "entries that wait to be applied", "MemoryPlanTests.A_crowded_log_takes_only_small_requests"),
        ("Memory", "entries that are kept for slow followers", "FloodTests.Large_writes_at_all_members_beside_a_frozen_one_end_none"),
        ("Memory", "entries that are kept for slow followers", "MemoryPlanTests.A_limit_of_512_MiB_is_divided_as_the_page_of_limits_says"),
        ("Memory", "entries that are kept for slow followers", "LogTailTests.The_log_in_memory_is_bounded_in_entries_and_in_bytes"),
        ("Memory", "entries that are kept for slow followers", "SnapshotTests.A_follower_behind_the_log_gets_the_database_and_follows_from_there"),
        ("Memory", "an answer with gzip", "MemoryTests.An_answer_is_compressed_only_up_to_a_quarter_of_the_budget"),
        ("The work of a transaction", "keys that a transaction may visit", "TransactionWorkTests.A_transaction_that_would_hold_up_all_writes_is_refused_before_it_is_proposed"),
        ("Slow readers", "time that a compaction waits for an answer", "MemoryTests.A_compaction_cuts_off_an_answer_that_is_not_read"),
        ("Slow readers", "growth of the database during a client's snapshot", "GrowthTests.A_snapshot_that_is_not_read_is_cut_off_before_the_quota_is_reached"),

        ("Leases", "revocations of expired leases under way", "LeaseStormTests.A_slow_apply_loop_gets_one_batch_at_a_time"),
        ("Leases", "revocations of expired leases under way", "LeaseStormTests.Batches_shrink_when_revocations_take_long_to_apply"),
        ("Leases", "revocations of expired leases under way", "LeaseStormTests.A_lock_that_expires_just_after_a_storm_does_not_wait_for_it"),

        ("The process", "file descriptors", "DescriptorTests.Idle_connections_leave_a_member_what_it_needs"),
        ("The process", "file descriptors at a start", "DescriptorTests.A_member_refuses_to_start_if_the_open_file_limit_is_too_low"),
        ("The process", "values of `client_api_version` in metrics", "RequestLimitTests.Callers_cannot_multiply_the_series_of_metrics_or_the_threads"),
        ("The process", "series of each metric by caller, method or key prefix", "RequestLimitTests.Callers_cannot_multiply_the_series_of_metrics_or_the_threads"),
        ("The process", "threads", "RequestLimitTests.Callers_cannot_multiply_the_series_of_metrics_or_the_threads"),

        ("HTTP", "headers", "RequestLimitTests.Heads_of_HTTP_requests_have_a_largest_size"),
        ("HTTP", "first line", "RequestLimitTests.Heads_of_HTTP_requests_have_a_largest_size"),
        ("HTTP", "body of a JSON request", "RequestLimitTests.JSON_has_a_largest_size_and_depth"),
        ("HTTP", "message in such a body", "OversizedTests.JSON_is_refused_before_its_end_once_the_message_is_too_large"),
        ("HTTP", "message in such a body", "RequestMemoryTests.Many_oversized_JSON_puts_at_once_are_refused_and_an_escaped_one_is_served"),
        ("HTTP", "speed of such a body", "RequestLimitTests.A_JSON_body_that_stops_loses_its_connection_after_a_minute"),
        ("HTTP", "body of a request for a page", "OversizedTests.A_page_refuses_a_long_body_before_it_comes"),
        ("HTTP", "file that the console converts", "FileEndpointTests.A_member_and_tenetctl_refuse_a_declared_excess_before_the_body_comes"),
        ("HTTP", "call of the console that is passed on", "FileEndpointTests.A_member_and_tenetctl_refuse_a_declared_excess_before_the_body_comes"),
        ("HTTP", "call of the console that is passed on", "FileEndpointTests.A_call_through_tenetctl_is_refused_for_its_message_and_not_for_its_escapes"),
        ("HTTP", "comparison, rollback or archived state in a member's console", "UndoRouteTests.Bad_and_large_requests_are_refused_with_a_reason"),
        ("HTTP", "requests of the console for the past", "UndoRouteTests.A_third_search_waits_and_a_write_does_not"),
        ("HTTP", "depth of JSON; of messages", "RequestLimitTests.JSON_has_a_largest_size_and_depth"),
        ("HTTP", "answer to a caller that has closed its side", "ListeningTests.A_client_that_half_closes_the_connection_gets_its_answer"),
        ("HTTP", "answer to a caller that has closed its side", "ListeningTests.Work_for_a_caller_who_is_gone_ends"),

        ("Logins", "without a flood", "PasswordsTests.Two_hundred_right_logins_at_once_pass_at_full_speed_with_one_hash_for_each_user"),
        ("Logins", "without a flood", "PasswordPoolTests.Users_take_turns_at_the_password_pool_and_only_a_full_queue_refuses"),
        ("Logins", "in a flood, of others", "PasswordsTests.A_flood_is_slowed_and_refused_while_others_log_in_and_its_sender_is_served_again_after_it"),
        ("Logins", "in a flood, of its senders", "FloodTests.Wrong_logins_with_long_passwords_do_not_end_a_member"),
        ("Logins", "in a flood, of its senders", "PasswordsTests.A_flood_is_slowed_and_refused_while_others_log_in_and_its_sender_is_served_again_after_it"),
        ("Logins", "in a flood, of its senders", "PasswordsTests.A_flood_that_repeats_one_password_fills_its_queue_too"),

        ("Peers", "silence of a connection", "TransportTests.A_silent_peer_is_given_up"),
        ("Peers", "headers", "RequestLimitTests.Heads_of_HTTP_requests_have_a_largest_size"),
        ("Peers", "a message", "FramingTests.An_announced_length_is_not_allocated_before_the_data_arrives"),
        ("Peers", "messages above 64 KiB in requests, all together", "PageTests.Posted_messages_share_a_bounded_memory_and_a_declared_excess_is_not_read"),
        ("Peers", "the message before a snapshot", "PageTests.A_broken_snapshot_is_refused_and_leaves_nothing"),
        ("Peers", "a question about leases or hashes", "RequestLimitTests.A_peers_question_has_a_largest_size"),
        ("Peers", "messages that wait for a stream", "TransportTests.A_peer_that_takes_nothing_costs_messages_but_neither_time_nor_memory"),
        ("Peers", "senders outside the membership", "TransportTests.Remotes_that_have_become_members_leave_space_for_new_ones"),
        ("Peers", "the log of a member that waits for a database", "DatabaseHealingTests.A_member_without_a_database_follows_changes_of_the_membership_and_bounds_its_log"),
        ("Peers", "healings of one member", "RefusedReplacementTests.After_three_damaged_copies_within_an_hour_a_person_has_to_look"),
    ];

    [Fact]
    public void Every_row_has_an_entry_and_every_entry_a_row()
    {
        (string, string)[] rows = [.. Rows(), .. MemoryRows()];
        (string, string)[] named = [.. Entries.Select(static entry => (entry.Section, entry.Row))];
        Assert.Equal(rows, rows.Distinct());
        Assert.Empty(rows.Except(named));
        Assert.Empty(named.Except(rows));
    }

    [Fact]
    public void Every_entry_names_a_test_that_exists() => Assert.All(Entries, static entry => Assert.True(SourceTree.HasTest(entry.Test), $"there is no test {entry.Test}"));

    private static IEnumerable<(string Section, string Row)> Rows() =>
        Read("docs/operations/limits.md").Split("\n## ").SelectMany(static section => RowsOf(section, "| ").Select(row => (section.Split('\n')[0], row)));

    private static IEnumerable<(string Section, string Row)> MemoryRows() => RowsOf(Read("docs/reference/memory.md"), "| what | bound |").Select(static row => ("Memory", row));

    private static IEnumerable<string> RowsOf(string text, string head) => text.Split("\n\n")
        .Where(block => block.StartsWith(head, StringComparison.Ordinal))
        .SelectMany(static table => table.TrimEnd().Split('\n').Skip(2))
        .Select(static row => row.Split('|', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)[0]);

    private static string Read(string page) => File.ReadAllText(Path.Combine(SourceTree.Root, page));
}
