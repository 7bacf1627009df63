using System.Collections.Immutable;
using Eos.Kernel;

namespace Eos.Raft;

/// <summary>The folder of a Raft member: its file paths, and the marker files that its next start reads.</summary>
internal sealed class MemberFolder(string path)
{
    public string Log => Path.Combine(path, "log.db");

    public string State => Path.Combine(path, "state.db");

    public bool IsLogSuspect => File.Exists(LogMarker);

    private string LogMarker => Log + "-suspect";

    private string RejoinMarker => path + ".rejoined";

    /// <summary>Makes the next start verify the whole log.</summary>
    public void MarkLogSuspect() => StableStorage.WriteFile(LogMarker, []);

    public void MarkLogVerified() => File.Delete(LogMarker);

    /// <summary>Returns the founders, or none if the files were moved aside and the member must be re-added.</summary>
    public Membership Founders(MemberId self, ImmutableArray<MemberId> members) =>
        File.Exists(RejoinMarker) ? Membership.FromVoters([]) : RaftStart.Founders(self, members);

    /// <summary>
    /// Atomically moves the log and state aside. The group must have removed the member first, because the member loses
    /// its vote and the entries that it has acknowledged.
    /// </summary>
    public void MoveAside()
    {
        var aside = path + ".damaged";
        StableStorage.WriteFile(RejoinMarker, []);
        if (Directory.Exists(aside))
            Directory.Delete(aside, recursive: true);
        Directory.Move(path, aside);
        StableStorage.CreateFolder(path);
    }
}
