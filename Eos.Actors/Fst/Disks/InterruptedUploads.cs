using Eos.Kernel;

namespace Eos.Fst;

/// <summary>Manages uploads that a server stop interrupted and that their clients may resume.</summary>
/// <remarks>
/// Each has a <see cref="UploadProgressFile"/> of the same name in <c>.eosuploads</c>, and the sweep skips it.
/// </remarks>
internal sealed class InterruptedUploads(FolderDisk disk, FolderPaths paths)
{
    public IInterruptedUpload? Take(FileId file, OpenId open)
    {
        using var note = UploadProgressFile.TryOpen(disk.Volume, paths.ProgressPath(file, open));
        if (note is null)
            return null;

        // Leave complete data alone: it may be committed, so only its directory can decide.
        var isPartial =
            disk.Volume.Exists(paths.PartPath(file, open)) && !disk.Volume.Exists(paths.RecordPath(file, open));
        var taken = isPartial && note.Read() is { } noted ? OpenInterrupted(paths.PartPath(file, open), noted) : null;
        if (isPartial)
            disk.Discard(file, open);
        note.Remove();
        return taken;
    }

    public void Drop(Instant since)
    {
        foreach (
            var name in disk.Volume.Exists(paths.ProgressFolder)
                ? disk.Listing.FilesIn(paths.ProgressFolder).ToArray()
                : []
        )
        {
            var written = disk.Volume.ChangedAt(Path.Combine(paths.ProgressFolder, name));
            if (written < since && FolderPaths.TryParsePart(name, out var upload))
                Take(upload.File, upload.Open)?.Dispose();
        }
    }

    private InterruptedUpload OpenInterrupted(string path, UploadProgress noted)
    {
        // Truncating also releases the space reserved for the rest of the upload.
        using (var file = disk.Volume.Open(path, FileMode.Open, FileAccess.Write))
            file.SetLength(Math.Min(noted.Length, file.Length));
        return new InterruptedUpload(disk.Reader.OpenToRead(path), noted);
    }

    private sealed class InterruptedUpload(IVolumeFile handle, UploadProgress noted) : IInterruptedUpload
    {
        public UploadProgress Noted => noted;

        public int Read(Span<byte> into, long offset)
        {
            try
            {
                return handle.Read(into, offset);
            }
            catch (Exception failure) when (DiskFault.Covers(failure))
            {
                throw DiskFault.From(failure);
            }
        }

        public void Dispose() => handle.Dispose();
    }
}
