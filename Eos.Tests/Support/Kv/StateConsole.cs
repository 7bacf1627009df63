using Eos.Raft;
using static Eos.Raft.RaftProtocol;

namespace Eos.Tests.Support;

/// <summary>
/// A console for disk failure tests, with two states. <c>set KEY VALUE</c> applies an entry, <c>checkpoint FOLDER</c>
/// copies, <c>export</c> takes a snapshot, <c>import</c> gives it to the other state.
/// </summary>
internal static class StateConsole
{
    public static async Task Run(string folder)
    {
        var ear = new EngineObserver(Console.WriteLine);
        var state = Path.Combine(folder, "state.db");
        using var engine = StateFiles.Engine(state, ear, "keep.interval = 10ms, snapshot-hold = 1h");
        using var other = StateFiles.Engine(Path.Combine(folder, "other.db"), new EngineObserver());
        var feed = new EngineFeed(engine);
        ear.Log = feed.From;
        var asked = new SnapshotInfo(
            new LogPosition(new Term(1), new LogIndex(1)),
            TimeSpan.Zero,
            StateFiles.Founders,
            0
        );
        var piece = new SnapshotPiece(asked, 0, default);
        while (await Console.In.ReadLineAsync() is { } line)
        {
            if (line == "export")
                engine.Export(asked, 0, 1 << 20, found =>
                {
                    piece = found;
                    Console.WriteLine($"PIECE {found.Bytes.Length}");
                });
            else if (line == "import")
                other.Import(
                    new SnapshotChunk(new Term(1), piece.Snapshot, piece.Offset, piece.Bytes, 0, default),
                    (_, installed) => Console.WriteLine($"INSTALLED {installed}")
                );
            else if (line.StartsWith("checkpoint ", StringComparison.Ordinal))
                engine.Checkpoint(line["checkpoint ".Length..], (_, trouble) =>
                    Console.WriteLine($"CHECKPOINT {trouble?.ReplaceLineEndings(" ") ?? "done"}")
                );
            else
                feed.Foreign(line);
        }
    }
}
