namespace Eos.Client;

/// <summary>Describes a file, directory or symbolic link at the time of a request.</summary>
public sealed class EosFileInfo
{
    /// <summary>Gets the absolute path.</summary>
    public required string FullName { get; init; }

    /// <summary>Gets the last part of the path.</summary>
    public string Name => FullName[(FullName.LastIndexOf('/') + 1)..];

    /// <summary>Gets whether the entry is a directory.</summary>
    public bool IsDirectory { get; init; }

    /// <summary>Gets the size of a file in bytes, or 0 for other entries.</summary>
    public long Length { get; init; }

    /// <summary>Gets the time of the last change of the contents.</summary>
    public DateTimeOffset LastModified { get; init; }

    /// <summary>Gets the target of a listed symbolic link, or null for other entries.</summary>
    public string? LinkTarget { get; init; }
}
