namespace Eos.Kernel;

/// <summary>
/// Names the bits of a POSIX mode. C# has no octal literals, so a mask is one of these names, and a whole mode is
/// written as <c>Modes.Parse("700")</c>.
/// </summary>
internal static class Modes
{
    public const uint OwnerRead = (uint)UnixFileMode.UserRead,
        OwnerWrite = (uint)UnixFileMode.UserWrite,
        OwnerExecute = (uint)UnixFileMode.UserExecute,
        OwnerBits = OwnerRead | OwnerWrite | OwnerExecute,
        GroupRead = (uint)UnixFileMode.GroupRead,
        GroupWrite = (uint)UnixFileMode.GroupWrite,
        GroupExecute = (uint)UnixFileMode.GroupExecute,
        GroupBits = GroupRead | GroupWrite | GroupExecute,
        OthersRead = (uint)UnixFileMode.OtherRead,
        OthersWrite = (uint)UnixFileMode.OtherWrite,
        OthersExecute = (uint)UnixFileMode.OtherExecute,
        OthersBits = OthersRead | OthersWrite | OthersExecute,
        Sticky = (uint)UnixFileMode.StickyBit,
        SetGroupId = (uint)UnixFileMode.SetGroup,
        SetUserId = (uint)UnixFileMode.SetUser;

    public const uint OwnerReadWrite = OwnerRead | OwnerWrite,
        OwnerReadExecute = OwnerRead | OwnerExecute,
        GroupAndOthersRead = GroupRead | OthersRead,
        GroupAndOthersWrite = GroupWrite | OthersWrite,
        GroupAndOthers = GroupBits | OthersBits,
        AllRead = OwnerRead | GroupAndOthersRead,
        AllWrite = OwnerWrite | GroupAndOthersWrite,
        AllExecute = OwnerExecute | GroupExecute | OthersExecute,
        Permissions = OwnerBits | GroupAndOthers,
        PermissionsAndSticky = Permissions | Sticky,
        AllButType = PermissionsAndSticky | SetGroupId | SetUserId;

    /// <summary>The position of the file type in <c>st_mode</c>. Below it are four octal digits.</summary>
    public const int TypeShift = 12;

    public const uint PipeType = 1 << TypeShift,
        CharacterDeviceType = 2 << TypeShift,
        DirectoryType = 4 << TypeShift,
        BlockDeviceType = 6 << TypeShift,
        FileType = 8 << TypeShift,
        LinkType = 10 << TypeShift,
        SocketType = 12 << TypeShift,
        TypeBits = 15 << TypeShift;

    public static uint Parse(string octal) =>
        TryParse(octal) ?? throw new FormatException($"a mode has one to four octal digits, but is '{octal}'");

    /// <summary>Returns null unless the text has one to four octal digits.</summary>
    public static uint? TryParse(string text) =>
        text.Length is > 0 and <= 4 && !text.AsSpan().ContainsAnyExceptInRange('0', '7')
            ? Convert.ToUInt32(text, 8)
            : null;

    /// <summary>Formats a mode without its file type as four octal digits.</summary>
    public static string Format(uint mode) => Convert.ToString(mode & AllButType, 8).PadLeft(4, '0');
}
