namespace Eos.Host.XRootD;

/// <summary>Specifies the type of an XRootD request, using the numbers in XProtocol.hh.</summary>
internal enum RequestCode : ushort
{
    Auth = 3000,
    Query = 3001,
    Chmod = 3002,
    Close = 3003,
    List = 3004,
    Protocol = 3006,
    Login = 3007,
    MakeDirectory = 3008,
    Move = 3009,
    Open = 3010,
    Ping = 3011,
    Checkpoint = 3012,
    Read = 3013,
    Remove = 3014,
    RemoveDirectory = 3015,
    Sync = 3016,
    Stat = 3017,
    Set = 3018,
    Write = 3019,
    Attributes = 3020,
    Prepare = 3021,
    StatMany = 3022,
    EndSession = 3023,
    Bind = 3024,
    ReadVector = 3025,
    PageWrite = 3026,
    Locate = 3027,
    Truncate = 3028,
    Signature = 3029,
    PageRead = 3030,
    WriteVector = 3031,
}

/// <summary>Specifies the status code of an XRootD response.</summary>
internal enum ResponseStatus : ushort
{
    Ok = 0,
    OkSoFar = 4000,
    Attention = 4001,
    AuthMore = 4002,
    Error = 4003,
    Redirect = 4004,
    Wait = 4005,
    WaitResponse = 4006,
    Status = 4007,
}

/// <summary>Specifies the option flags of an XRootD open request.</summary>
[Flags]
internal enum OpenOptions : ushort
{
    None = 0,
    Delete = 0x2,
    New = 0x8,
    Read = 0x10,
    Update = 0x20,

    /// <summary>Set on every open by the XRootD library. XRootD servers then also create parent directories.</summary>
    Async = 0x40,
    MakeParents = 0x100,
    Append = 0x200,
    ReturnStat = 0x400,

    /// <summary>Persist on successful close: the file is discarded if the writer fails.</summary>
    Posc = 0x1000,
    WriteOnly = 0x8000,

    /// <summary>The flags that each imply write access. Some clients set only one of them.</summary>
    Writing = Delete | New | Update | Append | WriteOnly,

    /// <summary>The flags with which a write starts from an empty file.</summary>
    Fresh = Delete | New,

    /// <summary>The flags that clients omit when they reopen a file after a connection failure.</summary>
    FirstOnly = Fresh | ReturnStat,
}
