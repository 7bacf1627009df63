namespace Eos.Api;

/// <summary>What a move or a restore does if it gives an entry new readers. New values may only be appended.</summary>
internal enum NewReaderPolicy
{
    /// <summary>The readers are not determined, as for a program's <c>rename</c>.</summary>
    Ignore = 0,

    /// <summary>The response has a warning that names them.</summary>
    Warn = 1,

    /// <summary>The request changes nothing, and fails with an error that names them.</summary>
    Refuse = 2,
}
