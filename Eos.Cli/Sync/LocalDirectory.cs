using Eos.Api;
using Eos.Cli.Copying;
using Eos.Client;
using Eos.Kernel;
using Microsoft.Win32.SafeHandles;

namespace Eos.Cli.Sync;

/// <summary>A local source or target directory of a sync. Names are resolved relative to its descriptor.</summary>
internal sealed class LocalDirectory(SafeFileHandle descriptor, string path) : ISyncDirectory
{
    private volatile bool _hasChanged;

    public Owner? Creator => LocalPath.Creator is { Uid: not 0 } user ? user : null;

    /// <summary>Opens a directory by path, following symbolic links.</summary>
    public static LocalDirectory Open(string path) => new(LocalPath.Of(path).Child(".").OpenDirectory(), path);

    public string PathOf(string name) => name is "" or "." ? path : $"{path.TrimEnd('/')}/{name}";

    public Task<List<SyncEntry>> ListAsync(CancellationToken cancel) =>
        Task.FromResult(
            At(".").ListNames().Order(StringComparer.Ordinal).Select(Describe).OfType<SyncEntry>().ToList()
        );

    public Task<SyncEntry?> DescribeAsync(string name, CancellationToken cancel) => Task.FromResult(Describe(name));

    public Task<List<DirectoryAccess>> ListAncestorsAsync(string name, CancellationToken cancel)
    {
        var depth = At(name).FindRealPath().Split('/', StringSplitOptions.RemoveEmptyEntries).Length;
        var ancestors =
            from steps in Enumerable.Range(1, depth)
            let ancestor = Describe(name + string.Concat(Enumerable.Repeat("/..", steps)))
            select ancestor?.AsDirectory ?? DirectoryAccess.Closed;
        return Task.FromResult(ancestors.ToList());
    }

    public ISyncDirectory Open(SyncEntry directory) =>
        new LocalDirectory(At(directory.Name).OpenDirectory(), PathOf(directory.Name));

    public Task<Stream> ReadAsync(SyncEntry file, CancellationToken cancel)
    {
        var stream = new FileStream(At(file.Name).OpenToRead(), FileAccess.Read, bufferSize: 0);
        var opened = LocalPath.Of(stream.SafeFileHandle, PathOf(file.Name));
        try
        {
            RequireUnchanged();
            return Task.FromResult<Stream>(
                new FixedLengthFileStream(stream) { BeforeEnd = RequireUnchanged, OwnsFile = true }
            );
        }
        catch (EosException)
        {
            stream.Dispose();
            throw;
        }

        void RequireUnchanged()
        {
            if (
                opened.Describe(file.Name, follows: true) is not { } now
                || (now.Kind, now.Size, now.Modified, now.Mode, now.Owner)
                    != (file.Kind, file.Size, file.Modified, file.Mode, file.Owner)
            )
                throw new EosException(Errno.TryAgain, $"{PathOf(file.Name)}: has changed while it was copied");
        }
    }

    public SyncEntry Adapt(SyncEntry wanted, SyncEntry? existing) => wanted;

    public async Task WriteAsync(SyncEntry file, Stream bytes, CancellationToken cancel)
    {
        var temporary = SyncRule.TemporaryName(file.Name);
        _hasChanged = true;
        if (At(temporary).Describe(temporary) is not null)
            At(temporary).Remove(isDirectory: false);
        await using var stream = new FileStream(At(temporary).CreateFile(), FileAccess.Write, bufferSize: 0);
        try
        {
            await bytes.CopyToAsync(stream, 1 << 20, cancel);
            await SetAsync(file with { Name = temporary }, Describe(temporary)!, cancel);
            StableStorage.FlushFile(stream.SafeFileHandle, PathOf(file.Name));
            At(temporary).RenameTo(At(file.Name));
        }
        catch
        {
            At(temporary).Remove(isDirectory: false);
            throw;
        }
    }

    public Task CreateAsync(SyncEntry entry, CancellationToken cancel) =>
        ChangeAsync(() => At(entry.Name).Create(entry));

    public Task LinkAsync(string name, string first, CancellationToken cancel) =>
        ChangeAsync(() => LocalPath.Of(first).LinkTo(At(name)));

    public Task SetAsync(SyncEntry wanted, SyncEntry existing, CancellationToken cancel)
    {
        var at = At(wanted.Name);
        if (wanted.Owner != existing.Owner)
            at.SetOwner(wanted.Owner);
        foreach (var key in existing.Attributes.Keys.Except(wanted.Attributes.Keys))
            at.RemoveAttribute(NameOf(key));

        // Set the ACLs last, because they can revoke the permission to change other attributes.
        foreach (
            var (key, value) in wanted.Attributes.Except(existing.Attributes).OrderBy(one => PosixAcl.IsKey(one.Key))
        )
            at.SetAttribute(
                NameOf(key),
                PosixAcl.IsKey(key) ? AclAttributes.Encode(PosixAcl.Parse(value)!) : AttributeBytes.Decode(value)
            );
        if (wanted.Kind != LocalKind.Link && (wanted.Mode != existing.Mode || wanted.Owner != existing.Owner))
            at.SetMode(wanted.Mode);
        if (wanted.Modified != existing.Modified)
            at.SetModified(wanted.Modified);
        return Task.CompletedTask;

        static string NameOf(string key) => AclAttributes.NameOf(key) ?? NameBytes.FromKey(key);
    }

    public Task RenameAsync(string from, string to, CancellationToken cancel) =>
        ChangeAsync(() => At(from).RenameTo(At(to)));

    public Task RemoveAsync(SyncEntry entry, CancellationToken cancel) =>
        ChangeAsync(() => At(entry.Name).Remove(entry.Kind == LocalKind.Directory));

    public void Flush()
    {
        if (_hasChanged)
            StableStorage.FlushFolder($"/proc/self/fd/{descriptor.DangerousGetHandle()}");
    }

    public void Dispose() => descriptor.Dispose();

    private LocalPath At(string name) => LocalPath.Of(descriptor, path).Child(name);

    private Task ChangeAsync(Action change)
    {
        _hasChanged = true;
        change();
        return Task.CompletedTask;
    }

    /// <summary>Returns the entry with its attributes, or null if it no longer exists.</summary>
    private SyncEntry? Describe(string name)
    {
        var at = At(name);
        try
        {
            if (at.Describe(name) is not { } entry)
                return null;

            var attributes = entry.Attributes.ToBuilder();
            foreach (var key in entry.Kind == LocalKind.Link ? [] : at.ListAttributes())
            {
                if (AclAttributes.KeyOf(key) is { } stored)
                    attributes[stored] = $"{AclAttributes.Decode(at.GetAttribute(key))}";
                else if (key.StartsWith("user.", StringComparison.Ordinal))
                    attributes[NameBytes.ToKey(key)] = AttributeBytes.Encode(at.GetAttribute(key));
            }

            return entry with
            {
                Attributes = attributes.ToImmutable(),
                Target = entry.Kind == LocalKind.Link ? at.ReadLink() : "",
            };
        }
        catch (EosException failure)
        {
            return new SyncEntry(name, LocalKind.Unknown, 0, default, 0, default) { Failure = failure };
        }
    }
}
