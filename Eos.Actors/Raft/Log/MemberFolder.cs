using System.Collections.Immutable;
using Eos.Kernel;

namespace Eos.Raft;

/// <summary>What a member notes about its folder for its next start.</summary>
internal sealed class MemberFolder(string path)
{
    public string Log => Path.Combine(path, "log.db");

    public string State => Path.Combine(path, "state.db");

    public bool IsLogSuspect => File.Exists(LogMarker);

    private string LogMarker => Log + "-suspect";

    private string RejoinMarker => path + ".rejoined";

    /// <summary>Has the next start verify the whole log.</summary>
    public void MarkLogSuspect() => StableStorage.WriteFile(LogMarker, []);

    public void MarkLogVerified() => File.Delete(LogMarker);

    /// <summary>Who founds the group. A member whose files were moved aside waits to be added instead.</summary>
    public Membership Founders(MemberId self, ImmutableArray<MemberId> members) =>
        File.Exists(RejoinMarker) ? Membership.FromVoters([]) : RaftStart.Founders(self, members);

    /// <summary>
    /// Moves log and state aside in one step. The group must have removed the member before, because it forgets its
    /// vote and the entries that it has acknowledged.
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
