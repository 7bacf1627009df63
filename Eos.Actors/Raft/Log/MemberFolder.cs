using System.Collections.Immutable;
using Eos.Kernel;

namespace Eos.Raft;

/// <summary>The folder of a Raft member: its file paths, and the marker files that its next start reads.</summary>
internal sealed class MemberFolder(string path)
{
    public string Log => Path.Combine(path, "log.db");

    public string State => Path.Combine(path, "state.db");

    public bool IsLogSuspect => File.Exists(LogMarker);

    public bool IsEmpty => !File.Exists(Log) && !File.Exists(State);

    private string LogMarker => Log + "-suspect";

    private string RejoinMarker => path + ".rejoined";

    /// <summary>It is inside the folder, so that a member that loses the folder founds no second group.</summary>
    private string FounderMarker => Path.Combine(path, "founder");

    /// <summary>Makes the next start verify the whole log.</summary>
    public void MarkLogSuspect() => StableStorage.WriteFile(LogMarker, []);

    public void MarkLogVerified() => File.Delete(LogMarker);

    /// <summary>Returns the founders, or none if the files were moved aside and the member must be re-added.</summary>
    public Membership Founders(MemberId self, ImmutableArray<MemberId> members) =>
        File.Exists(RejoinMarker)
            ? Membership.FromVoters([])
            : RaftStart.Founders(self, File.Exists(FounderMarker) ? [] : members);

    /// <summary>Makes the member the only founder, whichever members its settings list.</summary>
    public void MarkSoleFounder() => WriteMarker(FounderMarker);

    /// <summary>Makes the member wait to be added, even if its settings list it as a founder.</summary>
    public void MarkRejoined() => WriteMarker(RejoinMarker);

    /// <summary>
    /// Atomically moves the log and state aside. The group must have removed the member first, because the member loses
    /// its vote and the entries that it has acknowledged.
    /// </summary>
    public void MoveAside()
    {
        var aside = path + ".damaged";
        MarkRejoined();
        if (Directory.Exists(aside))
            Directory.Delete(aside, recursive: true);
        Directory.Move(path, aside);
        StableStorage.CreateFolder(path);
    }

    private void WriteMarker(string marker)
    {
        StableStorage.CreateFolder(path);
        StableStorage.WriteFile(marker, []);
    }
}
