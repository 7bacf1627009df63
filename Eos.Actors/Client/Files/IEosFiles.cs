namespace Eos.Client;

/// <summary>
/// Reads and writes the files of an Eos instance. Inject this interface, and mock it in tests. It is thread-safe.
/// </summary>
/// <remarks>
/// Paths are absolute, such as <c>/eos/dev/letters/first</c>. A written file appears, or replaces its predecessor,
/// whole and durable, or not at all. The methods throw what those of <see cref="File"/> and <see cref="Directory"/>
/// throw: <see cref="FileNotFoundException"/>, <see cref="DirectoryNotFoundException"/>,
/// <see cref="UnauthorizedAccessException"/>, <see cref="PathTooLongException"/>, or else <see cref="IOException"/>.
/// The inner exception is an <see cref="Kernel.EosException"/> with the errno.
/// </remarks>
public interface IEosFiles
{
    /// <summary>
    /// Opens the current version of a file as a seekable stream. It never returns bytes of another version: if the file
    /// changes and the opened version is gone, a read throws <see cref="IOException"/>.
    /// </summary>
    Task<Stream> OpenReadAsync(string path, CancellationToken cancellationToken = default);

    /// <summary>Reads a whole file.</summary>
    Task<byte[]> ReadAllBytesAsync(string path, CancellationToken cancellationToken = default);

    /// <summary>Reads a whole file as UTF-8 text, unless a byte order mark names another encoding.</summary>
    Task<string> ReadAllTextAsync(string path, CancellationToken cancellationToken = default);

    /// <summary>Creates or replaces a file with the data that a callback writes.</summary>
    /// <param name="write">
    /// Writes the contents, and disposes or flushes its writers. It may dispose the stream. The file is stored when the
    /// callback returns; if it throws, nothing is stored. It does not run on the caller's synchronization context.
    /// </param>
    Task CreateAsync(string path, Func<Stream, Task> write, CancellationToken cancellationToken = default);

    /// <summary>Acts like <see cref="CreateAsync"/>, but throws <see cref="IOException"/> if the file exists.</summary>
    Task CreateNewAsync(string path, Func<Stream, Task> write, CancellationToken cancellationToken = default);

    /// <summary>Creates or replaces a file with the rest of a stream, which stays open.</summary>
    Task UploadAsync(string path, Stream source, CancellationToken cancellationToken = default);

    /// <summary>Creates or replaces a file with the specified bytes.</summary>
    Task WriteAllBytesAsync(string path, byte[] bytes, CancellationToken cancellationToken = default);

    /// <summary>Creates or replaces a file with the specified text, in UTF-8 without a byte order mark.</summary>
    Task WriteAllTextAsync(string path, string contents, CancellationToken cancellationToken = default);

    /// <summary>Checks whether a file exists. Unlike <see cref="File.Exists"/>, it throws if it cannot tell.</summary>
    Task<bool> FileExistsAsync(string path, CancellationToken cancellationToken = default);

    /// <summary>Checks whether a directory exists, and throws if it cannot tell.</summary>
    Task<bool> DirectoryExistsAsync(string path, CancellationToken cancellationToken = default);

    /// <summary>Gets the size and times of a file or directory. It follows symbolic links.</summary>
    Task<EosFileInfo> GetInfoAsync(string path, CancellationToken cancellationToken = default);

    /// <summary>
    /// Lists a directory in name order, one page at a time, without versions and unfinished uploads. A subdirectory
    /// comes before its entries. Symbolic links are listed, but not followed.
    /// </summary>
    IAsyncEnumerable<EosFileInfo> EnumerateAsync(
        string path,
        SearchOption searchOption = SearchOption.TopDirectoryOnly,
        CancellationToken cancellationToken = default
    );

    /// <summary>Creates a directory and its parents, unless they exist.</summary>
    Task CreateDirectoryAsync(string path, CancellationToken cancellationToken = default);

    /// <summary>Copies the contents of a file, which pass through this process.</summary>
    Task CopyAsync(
        string sourcePath,
        string destinationPath,
        bool overwrite = false,
        CancellationToken cancellationToken = default
    );

    /// <summary>Moves a file or directory atomically. The destination is its new path, not its new parent.</summary>
    /// <param name="overwrite">Whether a file may replace a file, and a directory an empty directory.</param>
    Task MoveAsync(
        string sourcePath,
        string destinationPath,
        bool overwrite = false,
        CancellationToken cancellationToken = default
    );

    /// <summary>Deletes a file. A missing file is not an error, but a missing directory is.</summary>
    Task DeleteFileAsync(string path, CancellationToken cancellationToken = default);

    /// <summary>Deletes a directory, which must be empty unless <paramref name="recursive"/> is true.</summary>
    Task DeleteDirectoryAsync(string path, bool recursive = false, CancellationToken cancellationToken = default);

    /// <summary>Gets the extended attributes of a file or directory.</summary>
    Task<IReadOnlyDictionary<string, string>> GetAttributesAsync(
        string path,
        CancellationToken cancellationToken = default
    );

    /// <summary>Sets an extended attribute. An application's own names begin with <c>user.</c>.</summary>
    Task SetAttributeAsync(string path, string name, string value, CancellationToken cancellationToken = default);

    /// <summary>Removes an extended attribute. A missing attribute is not an error.</summary>
    Task RemoveAttributeAsync(string path, string name, CancellationToken cancellationToken = default);
}
