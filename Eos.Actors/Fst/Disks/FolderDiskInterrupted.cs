using Eos.Kernel;

namespace Eos.Fst;

/// <summary>Uploads that wait for their clients after their server has stopped.</summary>
/// <remarks>
/// Each has a <see cref="ProgressNote"/> in <c>.eosuploads</c>, named as its bytes. The sweep leaves those bytes alone.
/// </remarks>
public sealed partial class FolderDisk
{
    private string NotesFolder => Path.Combine(Root, ".eosuploads");

    /// <inheritdoc />
    public IInterruptedUpload? TakeInterrupted(FileId file, OpenId open) =>
        Guarded(() =>
        {
            using var note = ProgressNote.TryOpen(Volume, NotePath(file, open));
            if (note is null)
                return null;

            // Complete bytes may be committed: only their directory decides about them.
            var isPartial = Volume.Exists(PartPath(file, open)) && !Volume.Exists(RecordPath(file, open));
            var taken = isPartial && note.Read() is { } noted ? OpenInterrupted(PartPath(file, open), noted) : null;
            if (isPartial)
                Discard(file, open);
            note.Remove();
            return taken;
        });

    /// <inheritdoc />
    public void DropInterrupted(Instant since)
    {
        foreach (var name in Guarded(() => Volume.Exists(NotesFolder) ? FilesIn(NotesFolder).ToArray() : []))
        {
            var written = Guarded(() => Volume.ChangedAt(Path.Combine(NotesFolder, name)));
            if (written < since && TryParsePart(name, out var upload))
                TakeInterrupted(upload.File, upload.Open)?.Dispose();
        }
    }

    internal string NotePath(FileId file, OpenId open) =>
        Path.Combine(NotesFolder, Path.GetFileName(PartPath(file, open)));

    private InterruptedUpload OpenInterrupted(string path, UploadProgress noted)
    {
        // Cutting the file also gives back the space that was reserved for the rest.
        using (var file = Volume.Open(path, FileMode.Open, FileAccess.Write))
            file.SetLength(Math.Min(noted.Length, file.Length));
        return new InterruptedUpload(OpenToRead(path), noted);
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
