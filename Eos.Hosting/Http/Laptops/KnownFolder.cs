using System.Globalization;

namespace Eos.Host.Http;

/// <summary>The steps in which a folder leaves a device. The numbers are stored, in two fields of a row.</summary>
internal enum FolderState
{
    /// <summary>The folder exists.</summary>
    Present = 0,

    /// <summary>
    /// It may have another path, or the device may not have it. It is listed as a file. A client that still has the
    /// folder then asks for its listing, which fails, so that the client leaves its copy alone.
    /// </summary>
    Moved = 1,

    /// <summary>
    /// As <see cref="Moved"/>, and the client has asked once, as it also does while it follows a move.
    /// </summary>
    Refused = 5,

    /// <summary>It is listed without files, and the client has yet to read it.</summary>
    Removed = 2,

    /// <summary>The client has read it without files, and does so again until it has uploaded all changes.</summary>
    Emptied = 3,

    /// <summary>It is listed as a file. The client removes its folder if that is empty, or else renames it.</summary>
    Replaced = 7,
}

/// <summary>A folder of which a device has a copy.</summary>
/// <param name="Id">The id of the directory, or 0 if it is unknown, or the folder only groups items.</param>
/// <param name="IsPrivate">Whether the folder is private, although it does not lie in a virtual folder.</param>
internal sealed record KnownFolder(string Name, ulong Id, bool IsPrivate)
{
    /// <summary>The listings that wait for a request which a client sends unless it excludes the folder.</summary>
    private const int PatientListings = 8;

    /// <summary>The listings that tell a client which skips a folder from one that is interrupted.</summary>
    private const int QuietListings = 3;

    /// <summary>The states from this number on are stored with a flag.</summary>
    private const int Flagged = 4;

    public FolderState State { get; private init; }

    /// <summary>The number of further listings of the parent that keep the folder in its state.</summary>
    public int ListingsLeft { get; private init; }

    /// <summary>A part of the folder's ETag. Changing it makes the client list the folder again.</summary>
    public string Salt { get; init; } = "";

    /// <summary>Whether the folder is listed without files, although it does not exist.</summary>
    public bool IsPlaceholder => State is FolderState.Removed or FolderState.Emptied;

    public bool IsListedAsFile => State is FolderState.Moved or FolderState.Refused or FolderState.Replaced;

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
        $"{Id} {(int)State % Flagged} {ListingsLeft} {Salt} {(IsPrivate ? 1 : 0)} {(int)State / Flagged} {Name}";

    public KnownFolder Enter(FolderState state) =>
        this with
        {
            State = state,
            ListingsLeft = state switch
            {
                FolderState.Present => 0,
                FolderState.Emptied => 1,
                FolderState.Moved or FolderState.Refused => QuietListings,
                _ => PatientListings,
            },
        };

    /// <summary>Returns the row after the client has asked for the folder's listing, and so still has it.</summary>
    public KnownFolder AfterListing() =>
        Enter(
            State switch
            {
                FolderState.Moved => FolderState.Refused,
                FolderState.Refused => FolderState.Removed,
                FolderState.Removed => FolderState.Emptied,
                _ => State,
            }
        );

    /// <summary>
    /// Returns the row after the client has downloaded the file that replaces the folder. One more listing shows
    /// whether it has also put that file in place.
    /// </summary>
    public KnownFolder AfterDownload() => this with { ListingsLeft = 1 };

    /// <summary>Counts a listing of the parent. Returns null once the device no longer has the folder.</summary>
    public KnownFolder? CountListing() =>
        ListingsLeft > 0 ? this with { ListingsLeft = ListingsLeft - 1 }
        : State == FolderState.Emptied ? Enter(FolderState.Replaced)
        : null;

    private static KnownFolder Parse(string text)
    {
        var fields = text.Split(' ', 7);
        var state = (FolderState)int.Parse(fields[1], CultureInfo.InvariantCulture);
        return new(fields[6], ulong.Parse(fields[0], CultureInfo.InvariantCulture), fields[4] == "1")
        {
            State = fields[5] == "1" && Enum.IsDefined(state + Flagged) ? state + Flagged : state,
            ListingsLeft = int.Parse(fields[2], CultureInfo.InvariantCulture),
            Salt = fields[3],
        };
    }
}
