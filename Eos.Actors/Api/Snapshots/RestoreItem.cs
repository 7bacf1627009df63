using System.Collections.Immutable;
using System.Globalization;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Api;

/// <summary>What a restore does with an entry. The names are sent in requests.</summary>
internal enum RestoreAction
{
    None,

    /// <summary>Gives the owner the permissions that reading a file, or filling a directory, needs.</summary>
    Unlock,

    /// <summary>Creates a directory, symbolic link or special file.</summary>
    Create,

    /// <summary>Publishes a copy of the file that the client has staged.</summary>
    Copy,

    /// <summary>Makes the name a hard link to a file that is already restored.</summary>
    Link,

    /// <summary>Restores the properties of an entry whose contents stay.</summary>
    Update,

    /// <summary>Moves a newer entry to the recycle bin, or sets it aside.</summary>
    Remove,

    /// <summary>Deletes the staged file of an interrupted restore.</summary>
    Discard,

    /// <summary>Leaves an entry that the snapshot does not cover.</summary>
    Keep,

    /// <summary>Leaves an S3 version, whose directory must stay too.</summary>
    KeepVersion,

    /// <summary>Leaves an entry that the caller cannot restore.</summary>
    Skip,
}

/// <summary>One row of the comparison of a directory with its state in a snapshot.</summary>
internal sealed record RestoreItem(string Name, RestoreAction Action)
{
    public const string StagedPrefix = HiddenNames.Atomic + "restore.";

    /// <summary>The prefix of a newer entry for which there was no recycle bin.</summary>
    public const string AsidePrefix = ".eos-newer.";

    /// <summary>The option by which root waives keeping what is replaced or removed.</summary>
    public const string DiscardOption = "discard-newer";

    /// <summary>The option that restores an entry beside the one that has its name.</summary>
    public const string KeepBothOption = "keep-both";

    /// <summary>The inode number in the snapshot, or 0 if the entry is newer.</summary>
    public ulong Past { get; init; }

    /// <summary>Today's inode number, or 0 if the entry is missing.</summary>
    public ulong Live { get; init; }

    public bool IsDirectory { get; init; }

    /// <summary>Whether the file had several names.</summary>
    public bool IsLinked { get; init; }

    /// <summary>Who had created this hard link, as <c>UID:GID</c>, or empty if that is unknown.</summary>
    public string LinkedBy { get; init; } = "";

    /// <summary>Whether this was a hard link in the directory that stored its file.</summary>
    public bool IsAtHome { get; init; }

    /// <summary>Whether this was a hard link to a file that only the directories of its home kept closed.</summary>
    public bool IsProtectedLink { get; init; }

    /// <summary>Whether the entry is in a bucket with S3 versions.</summary>
    public bool IsVersioned { get; init; }

    /// <summary>Whether the mode keeps the owner from changing this directory.</summary>
    public bool IsReadOnly { get; init; }

    /// <summary>Whether the action gives somebody more access than today.</summary>
    public bool Widens { get; init; }

    /// <summary>Whether the entry is private today, but was not in the snapshot.</summary>
    public bool IsClosed { get; init; }

    /// <summary>The error if <see cref="Warning"/> makes a default restore fail.</summary>
    public Errno Why { get; init; }

    public ulong Size { get; init; }

    /// <inheritdoc cref="Api.Holes"/>
    public string Holes { get; init; } = "";

    /// <summary>The properties that change, apart from a directory's time.</summary>
    public string Changes { get; init; } = "";

    /// <summary>What cannot be restored, or empty.</summary>
    public string Warning { get; init; } = "";

    /// <summary>What stays on purpose, such as a share, or empty.</summary>
    public string Note { get; init; } = "";

    /// <summary>Where the entry that the action replaces or removes will be kept.</summary>
    public KeptIn KeptIn { get; init; }

    /// <summary>The size of that entry if it is a file that goes to the bin.</summary>
    public ulong KeptSize { get; init; }

    /// <summary>The free name under which the entry returns beside one of another kind, or empty.</summary>
    public string CopyName { get; init; } = "";

    /// <summary>Names those who gain read access, or is empty.</summary>
    public string Gains { get; init; } = "";

    /// <summary>Names those who lose read access, or is empty.</summary>
    public string Losses { get; init; } = "";

    /// <summary>The caller's shares of the original, which is deleted. They can be resumed for its copy.</summary>
    public ImmutableArray<FormerShare> FormerShares { get; init; } = [];

    /// <summary>The bytes that the caller may still store there. It is null for root, and unless requested.</summary>
    public ulong? SpaceLeft { get; init; }

    public static RestoreItem Parse(AdminRecord record)
    {
        return new(record["name"]!, Enum.Parse<RestoreAction>(record["action"]!))
        {
            Past = Number("past"),
            Live = Number("live"),
            IsDirectory = Number("directory") != 0,
            IsLinked = Number("linked") != 0,
            LinkedBy = record["linkedby"] ?? "",
            IsAtHome = Number("athome") != 0,
            IsProtectedLink = Number("protected") != 0,
            IsVersioned = Number("versioned") != 0,
            IsReadOnly = Number("readonly") != 0,
            Widens = Number("widens") != 0,
            IsClosed = Number("closed") != 0,
            Why = (Errno)Number("why"),
            Size = Number("size"),
            Holes = record["holes"]!,
            Changes = record["changes"]!,
            Warning = record["warning"]!,
            Note = record["note"]!,
            KeptIn = KeptEntry.Parse(record).Where,
            KeptSize = Number("keptsize"),
            CopyName = record["copyname"] ?? "",
            Gains = record["gains"] ?? "",
            Losses = record["losses"] ?? "",
            FormerShares = FormerShare.ParseAll(record["shares"] ?? ""),
            SpaceLeft = Digits.Parse<ulong>(record["left"] ?? ""),
        };

        ulong Number(string key) => ulong.Parse(record[key] ?? "0", CultureInfo.InvariantCulture);
    }

    public AdminRecord ToRecord() =>
        AdminRecord
            .Empty.Add("name", Name)
            .Add("action", $"{Action}")
            .Add("past", Past)
            .Add("live", Live)
            .Add("directory", Convert.ToUInt64(IsDirectory))
            .Add("linked", Convert.ToUInt64(IsLinked))
            .Add("linkedby", LinkedBy)
            .Add("athome", Convert.ToUInt64(IsAtHome))
            .Add("protected", Convert.ToUInt64(IsProtectedLink))
            .Add("versioned", Convert.ToUInt64(IsVersioned))
            .Add("readonly", Convert.ToUInt64(IsReadOnly))
            .Add("widens", Convert.ToUInt64(Widens))
            .Add("closed", Convert.ToUInt64(IsClosed))
            .Add("why", (ulong)Why)
            .Add("size", Size)
            .Add("holes", Holes)
            .Add("changes", Changes)
            .Add("warning", Warning)
            .Add("note", Note)
            .Add("kept", $"{KeptIn}")
            .Add("keptsize", KeptSize)
            .Add("copyname", CopyName)
            .Add("gains", Gains)
            .Add("losses", Losses)
            .Add("shares", FormerShare.FormatAll(FormerShares))
            .Add("left", $"{SpaceLeft}");
}

/// <summary>A share or link whose entry is deleted.</summary>
/// <param name="Recipient">The name of the user or team, or empty for a link.</param>
internal sealed record FormerShare(string Id, string Recipient)
{
    public string Description => Recipient.Length > 0 ? $"the share {Id} with {Recipient}" : $"the link {Id}";

    public static string FormatAll(IEnumerable<FormerShare> shares) =>
        string.Join('/', shares.Select(share => $"{share.Id}:{share.Recipient}"));

    public static ImmutableArray<FormerShare> ParseAll(string text) =>
        [
            .. text.Split('/', StringSplitOptions.RemoveEmptyEntries)
                .Select(one => one.Split(':', 2))
                .Select(fields => new FormerShare(fields[0], fields[^1])),
        ];
}
