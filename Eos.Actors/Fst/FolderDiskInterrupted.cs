using Eos.Kernel;
using Microsoft.Win32.SafeHandles;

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
            using var note = ProgressNote.TryOpen(NotePath(file, open));
            if (note is null)
                return null;

            // Complete bytes may be committed: only their directory decides about them.
            var isPartial = File.Exists(PartPath(file, open)) && !File.Exists(RecordPath(file, open));
            var taken = isPartial && note.Read() is { } noted ? OpenInterrupted(PartPath(file, open), noted) : null;
            if (isPartial)
                Discard(file, open);
            note.Remove();
            return taken;
        });

    /// <inheritdoc />
    public void DropInterrupted(Instant since)
    {
        var folder = new DirectoryInfo(NotesFolder);
        foreach (var note in Guarded(() => folder.Exists ? folder.GetFiles() : []))
        {
            var written = Instant.Epoch + (note.LastWriteTimeUtc - DateTime.UnixEpoch);
            if (written < since && TryParsePart(note.Name, out var upload))
                TakeInterrupted(upload.File, upload.Open)?.Dispose();
        }
    }

    internal string NotePath(FileId file, OpenId open) =>
        Path.Combine(NotesFolder, Path.GetFileName(PartPath(file, open)));

    private static InterruptedUpload OpenInterrupted(string path, UploadProgress noted)
    {
        // Cutting the file also gives back the space that was reserved for the rest.
        using (var file = File.OpenHandle(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite))
            RandomAccess.SetLength(file, Math.Min(noted.Length, RandomAccess.GetLength(file)));
        return new InterruptedUpload(OpenToRead(path), noted);
    }

    private sealed class InterruptedUpload(SafeFileHandle handle, UploadProgress noted) : IInterruptedUpload
    {
        public UploadProgress Noted => noted;

        public int Read(Span<byte> into, long offset)
        {
            try
            {
                return RandomAccess.Read(handle, into, offset);
            }
            catch (Exception failure) when (DiskFault.Covers(failure))
            {
                throw DiskFault.From(failure);
            }
        }

        public void Dispose() => handle.Dispose();
    }
}
