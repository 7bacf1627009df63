namespace Eos.Api;

/// <summary>The options by which an upload says that it is a copy, so that a private file stays private.</summary>
internal static class CopyOptions
{
    /// <summary>The path of the source in this instance.</summary>
    public const string Source = "eos.copyof";

    /// <summary>The octal mode of a local source.</summary>
    public const string SourceMode = "eos.source-mode";
}
