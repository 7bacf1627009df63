using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>A data server's draft handles, indexed by file. Thread-safe.</summary>
internal sealed class HandleTable
{
    private readonly Dictionary<WriteHandle, FileId> _files = [];
    private readonly Dictionary<FileId, WriteHandle[]> _handles = [];

    public WriteHandle[] All
    {
        get
        {
            lock (_files)
                return [.. _files.Keys];
        }
    }

    public WriteHandle[] Of(FileId file)
    {
        lock (_files)
            return _handles.GetValueOrDefault(file, []);
    }

    /// <summary>Returns the other writers of the handle's file.</summary>
    public IEnumerable<WriteHandle> OtherWritersOf(WriteHandle handle) =>
        Of(handle.File).Where(other => other != handle);

    public void Add(WriteHandle handle)
    {
        lock (_files)
            _handles[_files[handle] = handle.File] = [.. Of(handle.File), handle];
    }

    /// <summary>Reindexes a handle. One that replaces a file gets its file id only after a commit.</summary>
    public void Move(WriteHandle handle)
    {
        lock (_files)
            if (Remove(handle))
                Add(handle);
    }

    public bool Remove(WriteHandle handle)
    {
        lock (_files)
        {
            if (!_files.Remove(handle, out var file))
                return false;
            if ((_handles[file] = [.. _handles[file].Where(other => other != handle)]).Length == 0)
                _handles.Remove(file);
            return true;
        }
    }
}
