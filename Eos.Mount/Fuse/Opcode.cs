namespace Eos.Mount;

/// <summary>Specifies the FUSE requests that a mount supports. All others fail with ENOSYS.</summary>
internal enum Opcode : uint
{
    Lookup = 1,
    Forget = 2,
    GetAttributes = 3,
    SetAttributes = 4,
    ReadLink = 5,
    MakeSymbolicLink = 6,
    MakeNode = 8,
    MakeDirectory = 9,
    Unlink = 10,
    RemoveDirectory = 11,
    Rename = 12,
    Link = 13,
    Open = 14,
    Read = 15,
    Write = 16,
    StatFilesystem = 17,
    Release = 18,
    Sync = 20,
    SetExtended = 21,
    GetExtended = 22,
    ListExtended = 23,
    RemoveExtended = 24,
    Flush = 25,
    OpenDirectory = 27,
    ReleaseDirectory = 29,
    GetLock = 31,
    SetLock = 32,
    AwaitLock = 33,
    Access = 34,
    Create = 35,
    Interrupt = 36,
    ForgetMany = 42,
    Allocate = 43,
    ReadDirectory = 44,
    RenameWithFlags = 45,
    Seek = 46,
    CreateUnnamed = 51,
}

/// <summary>Specifies the <c>open(2)</c> flags that a mount uses. Their values are the same on x64 and arm64.</summary>
[Flags]
internal enum OpenFlags : uint
{
    ReadOnly = 0,
    WriteOnly = 1,
    ReadWrite = 2,
    Exclusive = 0x80,
    Truncate = 0x200,
    Append = 0x400,
}
