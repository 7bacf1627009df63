using Akka.Configuration;
using Eos.Kernel;
using Eos.Kv;
using Eos.Raft;
using Settings = Eos.Kernel.Settings;

namespace Eos.Tests.Support;

/// <summary>Creates state files with small limits, so that a few rows exercise many code paths.</summary>
internal static class StateFiles
{
    public const string Cluster = "cluster";

    public static readonly Membership Founders = Membership.FromVoters([
        new MemberId("a:1"),
        new MemberId("b:1"),
        new MemberId("c:1"),
    ]);

    /// <summary>Returns the test settings, with the given HOCON overrides.</summary>
    public static StateSettings CreateSettings(string changes = "") =>
        StateSettings.From(
            new Settings(
                ConfigurationFactory.ParseString(
                    $"eos.qdb.state {{ page-size = 1024, flush-interval = 1ms, retry-interval = 20ms, lock-wait = "
                        + $"100ms, checkpoint-after = 64 KiB, {changes} }}"
                ),
                "eos.qdb.state"
            )
        );

    public static StateFile Open(string file, StateSettings? knobs = null) =>
        StateFile.Open(
            file,
            new StateOrigin(Cluster, Founders),
            knobs ?? CreateSettings(),
            new StateFileEvents(_ => { }, () => { }, new EngineObserver())
        );

    public static KvEngine Engine(string file, IStateMachineOwner owner, string changes = "") =>
        KvEngine.Open(file, Cluster, Founders, CreateSettings(changes), digestInterval: 10, owner);

    /// <summary>Converts a closed state file to format 1, keeping its rows.</summary>
    public static void MakeOld(string file)
    {
        using var db = SqliteFile.Open(file, create: false, TimeSpan.Zero);
        db.Run("BEGIN");
        foreach (var table in new[] { "large_rows", "long_key_rows" })
        {
            db.Run($"INSERT INTO rows (k, v) SELECT k, v FROM {table}");
            db.Run($"DROP TABLE {table}");
        }
        db.Run("DROP TABLE IF EXISTS conversion");
        db.Run("PRAGMA user_version = 1");
        db.Run("COMMIT");
    }

    /// <summary>Checks whether all large rows have been moved to their own tables.</summary>
    public static bool IsConverted(string file)
    {
        using var db = SqliteFile.Open(file, create: false, TimeSpan.FromSeconds(5));
        return !StateConversion.IsInProgress(db);
    }

    /// <summary>Seals a batch of one entry at the given index.</summary>
    public static void Seal(this StateFile state, ulong index) =>
        state.Seal(
            new LogBatch(
                new Term(1),
                new LogIndex(index),
                1,
                TimeSpan.FromMilliseconds(index),
                BatchKind.Commands,
                default,
                null
            )
        );

    public static List<(string Key, string Value)> All(this IKvStore store) => store.Between([], [255, 255, 255]);

    public static List<(string Key, string Value)> Between(this IKvStore store, byte[] from, byte[] until) =>
        [.. store.Range(from, until).Select(r => (Convert.ToHexString(r.Key.Span), Convert.ToHexString(r.Value.Span)))];
}
