using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>The handles with drafts at one data server, by their files. Safe for concurrent use.</summary>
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

    /// <summary>The other writers of its file.</summary>
    public IEnumerable<WriteHandle> Beside(WriteHandle handle) => Of(handle.File).Where(other => other != handle);

    public void Add(WriteHandle handle)
    {
        lock (_files)
            _handles[_files[handle] = handle.File] = [.. Of(handle.File), handle];
    }

    /// <summary>One that replaces a file has its number only after a commit.</summary>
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
