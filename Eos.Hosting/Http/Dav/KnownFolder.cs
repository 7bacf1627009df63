using System.Globalization;
using System.Security.Cryptography;

namespace Eos.Host.Http;

/// <summary>The steps in which a folder leaves a device. The numbers are stored.</summary>
internal enum FolderState
{
    /// <summary>The folder exists.</summary>
    Present = 0,

    /// <summary>It has another path. It is listed but cannot be read, so the client leaves its copy alone.</summary>
    Moved = 1,

    /// <summary>It is listed without files, and the client has yet to read it.</summary>
    Removed = 2,

    /// <summary>The client has read it without files, and does so again until it has uploaded all changes.</summary>
    Emptied = 3,
}

/// <summary>A folder of which a device has a copy.</summary>
/// <param name="Id">The id of the directory, or 0 if it is unknown, or the folder only groups items.</param>
internal sealed record KnownFolder(string Name, ulong Id, bool IsPrivate)
{
    /// <summary>Leaves room for the suffix of <see cref="SetAside"/> in a name of 255 bytes.</summary>
    private const int MaxStemRunes = 58;

    public FolderState State { get; private init; }

    /// <summary>Whether the folder has the name that <see cref="SetAside"/> has given it.</summary>
    public bool IsSetAside { get; private init; }

    /// <summary>The number of further listings of the parent that keep the folder in its state.</summary>
    public int ListingsLeft { get; private init; }

    /// <summary>A part of the folder's ETag. Changing it makes the client list the folder again.</summary>
    public string Salt { get; init; } = "";

    /// <summary>Whether requests for the folder are answered although it does not exist.</summary>
    public bool IsPlaceholder => State is FolderState.Removed or FolderState.Emptied;

    /// <summary>The <see cref="DeviceValue.SeenAt"/> of a stored folder.</summary>
    public long? SeenAt { get; init; }

    /// <summary>Whether only other devices of the user have stored the folder.</summary>
    public bool IsInherited { get; private init; }

    /// <summary>Whether the folder must be stored again if it exists, even unchanged.</summary>
    public bool IsOutdated { get; private init; }

    /// <summary>
    /// Returns what is safe to assume about a device's copy. If another device has seen the folder more recently, the
    /// copy may be that one, with all its files.
    /// </summary>
    public static KnownFolder From(DeviceRow row)
    {
        var own = row.Own is { } text ? Parse(text) : null;
        var newer = row.Newer.Select(Parse).ToList();
        var folder = own ?? newer[0] with { Salt = "", IsInherited = true };
        foreach (var other in newer)
            folder = folder.Enter(FolderState.Present) with
            {
                Id = folder.Id == other.Id ? other.Id : 0,
                IsPrivate = folder.IsPrivate || other.IsPrivate,
            };

        // Devices that take the folder for gone must learn that it has come back.
        var isGoneElsewhere = row.Others.Any(other =>
            other.SeenAt >= row.OwnSeenAt && (other.Text is null || Parse(other.Text).State != FolderState.Present)
        );
        return folder with { SeenAt = row.SeenAt, IsOutdated = folder != own || isGoneElsewhere };
    }

    public string Write() =>
        $"{Id} {(int)State} {ListingsLeft} {Salt} {(IsPrivate ? 1 : 0)} {(IsSetAside ? 1 : 0)} {Name}";

    /// <remarks>
    /// A client that skips a folder has finished with it, or has been interrupted, so a state lasts for two listings.
    /// A client never reads a folder that is excluded from its sync, so the first read is not awaited forever.
    /// </remarks>
    public KnownFolder Enter(FolderState state) =>
        this with
        {
            // The client follows a rename by the id, and that of a folder without one is made from its name.
            Id = state == FolderState.Removed && Id == 0 ? (ulong)Random.Shared.NextInt64() | 1UL << 63 : Id,
            State = state,
            ListingsLeft = state switch
            {
                FolderState.Present => 0,
                FolderState.Removed => 8,
                _ => 2,
            },
        };

    /// <summary>
    /// Renames an emptied folder. A file that was saved in it since the last sync moves along and is uploaded, whereas
    /// it would be deleted with the folder. From then on, no program saves there by the path that it knows.
    /// </summary>
    public KnownFolder SetAside()
    {
        var tag = RandomNumberGenerator.GetHexString(6, lowercase: true);
        var name = $"{string.Concat(Name.EnumerateRunes().Take(MaxStemRunes))} (removed {tag})";
        return Enter(FolderState.Removed) with { Name = name, Salt = tag, IsSetAside = true };
    }

    /// <summary>Restarts the removal of a folder with changes, which a new password must inherit too.</summary>
    public KnownFolder Keep() =>
        Enter(FolderState.Removed) with
        {
            SeenAt = SeenAt == DeviceValue.NeverSeen ? null : SeenAt,
        };

    /// <summary>Counts a listing of the parent. Returns null once the folder can be left out.</summary>
    public KnownFolder? CountListing() =>
        ListingsLeft > 0 ? this with { ListingsLeft = ListingsLeft - 1 }
        : State == FolderState.Moved ? Enter(FolderState.Removed)
        : null;

    private static KnownFolder Parse(string text)
    {
        var fields = text.Split(' ', 7);
        return new(fields[6], ulong.Parse(fields[0], CultureInfo.InvariantCulture), fields[4] == "1")
        {
            State = (FolderState)int.Parse(fields[1], CultureInfo.InvariantCulture),
            ListingsLeft = int.Parse(fields[2], CultureInfo.InvariantCulture),
            Salt = fields[3],
            IsSetAside = fields[5] == "1",
        };
    }
}
