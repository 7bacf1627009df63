using System.Globalization;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Operations;

/// <summary>A <c>clone</c> job. When stored, its slot is the target fsid and its text ends with the source.</summary>
internal sealed record QueuedCopy(FsId Source, FsId Target, bool Moves)
{
    public string Text => $"{(Moves ? "move" : "copy")} to filesystem {Target} from {Source}";

    public static QueuedCopy Read(StoredJob job) =>
        new(Parse(job.Text.Split(' ')[^1]), Parse(job.Slot), job.Text.StartsWith("move", StringComparison.Ordinal));

    public StoredJob JobFor(FileRecord file, OpId by) => new(file.Id, Target.ToString(), Text, file.Open, by);

    private static FsId Parse(string number) => new(uint.Parse(number, CultureInfo.InvariantCulture));
}
