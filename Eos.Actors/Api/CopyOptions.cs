namespace Eos.Api;

/// <summary>Upload options that name the source of a copy, so that a private file stays private.</summary>
internal static class CopyOptions
{
    /// <summary>The option that holds the path of a source file in this instance.</summary>
    public const string Source = "eos.copyof";

    /// <summary>The option that holds the path of a file in a snapshot, whose properties the upload restores.</summary>
    public const string Restores = "eos.restores";

    /// <summary>The option that says that the source is private, where its path is not known.</summary>
    public const string Private = "eos.source-private";

    /// <summary>The option that holds the octal mode of a local source file.</summary>
    public const string SourceMode = "eos.source-mode";
}
