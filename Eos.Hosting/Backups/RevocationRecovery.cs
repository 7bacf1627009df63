using System.Collections.Immutable;
using Akka.Actor;
using Eos.Fst;
using Eos.Identity;
using Eos.Instance;
using Eos.Journal;
using Eos.Kernel;
using Eos.Kv;
using Eos.Roster;
using static Eos.Kv.SystemProtocol;
using Settings = Eos.Kernel.Settings;

namespace Eos.Host;

/// <summary>
/// Repeats the revocations that a restore of the metadata has undone. An entitlement of the backup stays only if every
/// later <see cref="AccountSummary"/> has it too. The store lists the backup's entitlements, so that a node that
/// returns late leaves newer ones alone. Those rows begin with format 10, in the store or in a summary.
/// Before that, a summary knows only of users and shares, and is applied until its node has replaced it.
/// </summary>
/// <remarks>Methods throw EAGAIN if the store does not respond, and are safe to repeat on any node.</remarks>
internal sealed class RevocationRecovery(IInstanceBook store, string cluster, InstanceSettings settings, IClock clock)
{
    /// <summary>The prefix of the rows that list the backup's entitlements.</summary>
    private const string RestoredRows = "restored-entitlements/";

    // These limits keep each change within a log entry.
    private const int DigestsPerRow = 4096,
        MaxRowsPerChange = SuspensionRules.MaxChanged,
        MaxCharactersPerChange = 200_000;

    private readonly OpSource _ops = OpSource.Fresh();
    private InstanceState? _state;

    public static RevocationRecovery Of(ActorSystem system)
    {
        var eos = new Settings(system.Settings.Config, "eos");
        var settings = InstanceSettings.From(eos.Section("configuration"));
        return new(new GroupBook(KvGroup.Get(system).Client), eos.Text("qdb.cluster"), settings, SystemClock.Instance);
    }

    /// <summary>Checks whether a summary knows of changes that a state has lost.</summary>
    public bool IsNeeded(InstanceState state, AccountSummary summary) =>
        KeepsHistory(state, [summary])
            ? BeginsHistory(summary, state) || StoreHistory.Of(state)?.Lacks(summary) == true
            : IsUndone(summary, state) && !summary.ReapplyTo(state).Values.IsEmpty;

    /// <param name="wasRestored">Whether the store has ever been restored, as far as the caller knows.</param>
    public async Task RunAsync(IReadOnlyList<AccountSummary> summaries, bool wasRestored)
    {
        // Nearly every start ends here, without reading the accounts.
        string[] prefixes =
        [
            InstanceRows.PrefixOf(StoreHistory.Section),
            InstanceRows.ChangeCountKey,
            SystemConfiguration.FormatKey,
        ];
        var read = await ReadAsync(ReadConfiguration.Since(null, prefixes));
        var outline = InstanceRows.Update(InstanceState.Empty, read).State;
        try
        {
            if (!KeepsHistory(outline, summaries))
            {
                foreach (var summary in summaries.Where(summary => IsUndone(summary, outline)))
                    while (!summary.ReapplyTo(await ReadStateAsync()).Values.IsEmpty)
                        await ChangeAsync(summary.ReapplyTo);
                return;
            }
            if (!NeedsHistory(outline) && !summaries.Any(summary => IsNeeded(outline, summary)))
                return;

            var state = await ReadStateAsync();
            if (NeedsHistory(state))
                await BeginHistoryAsync(summaries);

            if (InOrder(summaries).LastOrDefault(IsLacking) is { } latest)
                await ApplyAsync(latest);
        }
        finally
        {
            _state = null;
        }

        bool NeedsHistory(InstanceState state) =>
            (StoreHistory.Of(state) is { } history ? history.Cluster != cluster : wasRestored)
            || summaries.Any(summary => BeginsHistory(summary, state));
    }

    /// <summary>Stores a <see cref="DigestKey"/>, unless the store has one.</summary>
    public async Task AddDigestKeyAsync()
    {
        while (await ReadAsync(new ReadConfiguration(DigestKey.Row, null)) is { Values.IsEmpty: true } read)
        {
            var key = DigestKey.Create(await ReadSigningKeysAsync());
            await WriteAsync(read.Version, Revision.None.AndRow(DigestKey.Row, key).Rows);
        }
    }

    /// <summary>Returns the signing keys, or null if the store has none.</summary>
    public async Task<CapabilityKeys?> ReadSigningKeysAsync() =>
        CapabilityKeyText.Read(
            (await ReadRowsAsync(CapabilityKeyBook.Key)).GetValueOrDefault(CapabilityKeyBook.Key, "")
        );

    private static EosException NoResponse() => new(Errno.TryAgain, "the metadata store does not respond");

    /// <summary>A backup of format 9 may be restored in an instance whose upgrade was finished later.</summary>
    private static bool KeepsHistory(InstanceState state, IEnumerable<AccountSummary> summaries) =>
        state.Format >= Levels.SafeDefaultsFormat
        || StoreHistory.Of(state) is not null
        || summaries.Any(summary => summary.Entitlements is not null);

    /// <summary>Sorts summaries so that each has all that an earlier one knows.</summary>
    private static IEnumerable<AccountSummary> InOrder(IEnumerable<AccountSummary> summaries) =>
        summaries.OrderBy(one => (one.History, one.Entitlements is not null, one.Changes));

    private bool IsUndone(AccountSummary summary, InstanceState state) =>
        summary.Cluster != cluster || summary.Changes > state.Changes;

    /// <summary>
    /// Checks whether a summary shows a restore that the store has not recorded: one at format 9, or a rollback under
    /// the same id, as by a snapshot of the machine.
    /// </summary>
    private bool BeginsHistory(AccountSummary summary, InstanceState state) =>
        summary.Cluster == cluster
            ? summary.Position.IsAfter(HistoryPosition.Of(state))
            : summary.Entitlements is not null && StoreHistory.Of(state) is null;

    private bool IsLacking(AccountSummary summary) => StoreHistory.Of(_state!)?.Lacks(summary) == true;

    /// <summary>Records what the backup has. If several nodes do that at once, they write the same rows.</summary>
    private async Task BeginHistoryAsync(IReadOnlyList<AccountSummary> summaries)
    {
        var earlier = StoreHistory.Of(_state!);
        await AddDigestKeyAsync();
        var backup = await ReadStateAsync();
        if (StoreHistory.Of(backup) != earlier)
            return;

        var position = HistoryPosition.Of(backup);
        HashSet<string> digests = [.. Entitlements.In(backup), .. Entitlements.Of(await ReadSigningKeysAsync())];
        var latest = InOrder(summaries).LastOrDefault(summary => summary.Position.IsAfter(position));
        var unrestored = latest?.Entitlements?.Except(digests) ?? [];
        await RecordUnrestoredAsync(backup, unrestored);

        var rows = digests
            .Concat(unrestored)
            .Order(StringComparer.Ordinal)
            .Chunk(DigestsPerRow)
            .Index()
            .ToDictionary(chunk => $"{RestoredRows}{chunk.Index}", chunk => string.Join(' ', chunk.Item));
        foreach (var key in rows.Keys.Union((await ReadRowsAsync(RestoredRows)).Keys))
            await WriteAsync(null, Revision.None.AndRow(key, rows.GetValueOrDefault(key)).Rows);

        var lastId = summaries.Select(summary => summary.History).Append(position.History).Max();
        var id = Math.Max(clock.Now.Nanoseconds, lastId + 1);
        var history = new StoreHistory(cluster, id, position, Revocations.TokenGenerationIn(backup).Value);
        await ChangeAsync(now =>
            StoreHistory.Of(now) == StoreHistory.Of(backup)
                ? history.Store(Revision.None with { Note = "the metadata was restored" })
                : Revision.None
        );
    }

    /// <summary>Writes no change, since an interrupted run must find the backup's position again.</summary>
    private async Task RecordUnrestoredAsync(InstanceState backup, IEnumerable<string> digests)
    {
        var batch = Revision.None;
        var size = 0;
        foreach (var entry in digests.GroupBy(digest => digest[..UnrestoredRows.KeyLength]))
        {
            var stored = backup[AccountSections.Unrestored, entry.Key]?.Split(' ') ?? [];
            var value = string.Join(' ', stored.Concat(entry).Order(StringComparer.Ordinal));
            var row = InstanceRows.RowOf(AccountSections.Unrestored, entry.Key);
            batch = batch.AndRow(row, value);
            size += row.Length + value.Length;
            if (size < MaxCharactersPerChange)
                continue;

            await WriteAsync(null, batch.Rows);
            batch = Revision.None;
            size = 0;
        }

        if (size > 0)
            await WriteAsync(null, batch.Rows);
    }

    /// <summary>Marks the summary as applied only in the last step, so that an interrupted run is repeated.</summary>
    private async Task ApplyAsync(AccountSummary summary)
    {
        var restored = (await ReadRowsAsync(RestoredRows)).Values.SelectMany(row => row.Split(' ')).ToHashSet();
        while (IsLacking(summary) && !summary.ReapplyTo(_state!).Values.IsEmpty)
            await ChangeForAsync(summary, summary.ReapplyTo);
        while (IsLacking(summary) && Revocations.MissingFrom(_state!, summary).Any())
            await ChangeForAsync(summary, now => RepeatRevocations(now, summary));

        // The summaries of format 9 list no entitlements.
        var revoked = summary.Entitlements is { } kept ? restored.Except(kept).ToHashSet() : [];
        await RevokeAsync(summary, revoked);
        while (IsLacking(summary))
        {
            var state = await ReadStateAsync();
            var keys = await ReadSigningKeysAsync();
            if (IsLacking(summary))
                await TryWriteAsync(state, RetireKeys(Finish(state, summary), keys, revoked));
            await ReadStateAsync();
        }
    }

    private static Revision RepeatRevocations(InstanceState now, AccountSummary summary) =>
        Revocations
            .MissingFrom(now, summary)
            .Take(MaxRowsPerChange)
            .Aggregate(Revision.None, (all, row) =>
                all with
                {
                    Values = all.Values.SetItem(row.Key, row.Value),
                    Note = "after a restore, repeated revocations and bans",
                }
            );

    private async Task RevokeAsync(AccountSummary summary, HashSet<string> revoked)
    {
        var state = _state!;
        var rows = Entitlements
            .RowsIn(state)
            .Where(row =>
                Entitlements.Of(state, row.Section, row.Key, state[row.Section, row.Key]).Exists(revoked.Contains)
            );
        List<(string Section, string Key)> batch = [];
        var size = 0;
        foreach (var row in rows)
        {
            batch.Add(row);
            size += state[row.Section, row.Key]!.Length;
            if (batch.Count < MaxRowsPerChange && size < MaxCharactersPerChange)
                continue;

            await ChangeForAsync(summary, RevokeBatch);
            batch.Clear();
            size = 0;
        }

        await ChangeForAsync(summary, RevokeBatch);

        Revision RevokeBatch(InstanceState now) => batch.Aggregate(Revision.None, (all, row) =>
            {
                var one = Entitlements.Revoke(now, row.Section, row.Key, now[row.Section, row.Key], revoked.Contains);
                if (one.Values.IsEmpty)
                    return all;

                var note = all.Note.Length > 0 ? $"{all.Note}," : "after a restore, repeated revocations in";
                return all with
                {
                    Values = all.Values.SetItems(one.Values),
                    Rows = all.Rows.SetItems(one.Rows),
                    Note = $"{note} {row.Section}:{(one.Note.Length > 0 ? one.Note : row.Key)}",
                };
            });
    }

    /// <summary>Takes over the token generation, unless an administrator has changed it since the restore.</summary>
    private static Revision Finish(InstanceState now, AccountSummary summary)
    {
        var history = StoreHistory.Of(now)! with { Known = summary.Position };
        var revision = Revision.None with { Note = "after a restore, the revocations of a node are applied" };
        var (key, generation) = Revocations.TokenGenerationIn(now);
        if (summary.Entitlements is null || key is null || generation != history.TokenGeneration)
            return history.Store(revision);

        history = history with { TokenGeneration = summary.TokenGeneration };
        return history.Store(revision.And(Views.ViewConfiguration.Section, key, summary.TokenGeneration));
    }

    /// <summary>Drops the signing keys that were retired. A rotation that the backup shows has ended then.</summary>
    private static Revision RetireKeys(Revision revision, CapabilityKeys? keys, HashSet<string> revoked)
    {
        if (!Entitlements.Of(keys).Any(revoked.Contains))
            return revision;

        var kept = new[] { keys!.Current, keys.Previous }
            .OfType<CapabilityKey>()
            .FirstOrDefault(key => !revoked.Contains(Entitlements.DigestOf(key)));
        var text = CapabilityKeyText.Write(new(kept ?? CapabilityKeyText.Next(keys).Current, null));
        return revision.AndRow(CapabilityKeyBook.Key, text).AndRow(RosterState.RotationRow, null) with
        {
            Note = "after a restore, retire the old signing key",
        };
    }

    /// <summary>Changes nothing if another node has meanwhile applied this summary or a later one.</summary>
    private Task ChangeForAsync(AccountSummary summary, Func<InstanceState, Revision> revise) =>
        ChangeAsync(now => IsLacking(summary) ? revise(now) : Revision.None);

    private async Task ChangeAsync(Func<InstanceState, Revision> revise)
    {
        var state = await ReadStateAsync();
        while (!await TryWriteAsync(state, revise(state)))
            state = await ReadStateAsync();
        await ReadStateAsync();
    }

    /// <summary>Returns false if the store has changed since the state was read.</summary>
    /// <remarks>Unlike other changes, these supersede no <see cref="UnrestoredRows"/>.</remarks>
    private async Task<bool> TryWriteAsync(InstanceState state, Revision revision)
    {
        if (InstanceRows.Effective(state, revision) is not { } effective)
            return true;

        var rows = InstanceRows.Write(state, effective, _ops.Next(), clock.Now, (ulong)settings.LogSize);
        return await WriteAsync(state.Version, rows);
    }

    private async Task<bool> WriteAsync(ulong? version, ImmutableSortedDictionary<string, string?> rows) =>
        await store.WriteAsync(new SetConfiguration(version, rows, null), settings.ChangeTimeout) switch
        {
            ConfigurationSet => true,
            Refused { Why: Errno.Stale } => false,
            _ => throw NoResponse(),
        };

    private async Task<InstanceState> ReadStateAsync()
    {
        var read = await ReadAsync(InstanceRows.ChangesAfter(_state));
        if (read.Version != _state?.Version)
            _state = InstanceRows.Update(_state ?? InstanceState.Empty, read).State;
        return _state!;
    }

    private async Task<ImmutableSortedDictionary<string, string>> ReadRowsAsync(string prefix) =>
        (await ReadAsync(new ReadConfiguration(prefix, null))).Values!;

    private async Task<ConfigurationRead> ReadAsync(ReadConfiguration query) =>
        await store.ReadAsync(query, settings.ChangeTimeout) as ConfigurationRead ?? throw NoResponse();
}
