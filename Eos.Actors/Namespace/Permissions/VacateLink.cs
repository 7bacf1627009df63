using Eos.Api;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Namespace.DirectoryProtocol;
using static Eos.Namespace.DirectoryWire;

namespace Eos.Namespace;

/// <summary>
/// Announces that a hard link is about to lose its name, with its file from another directory.
/// </summary>
internal sealed record VacateLink(DirectoryId Directory, Call Call, string Name, FileRecord File) : INamedCommand
{
    public static Manifest Manifest =>
        Command<VacateLink>(
            "dir.vacate-link",
            (m, w) =>
            {
                w.Text(3, m.Name);
                w.Part(4, RecordShapes.File, m.File);
            },
            r => new VacateLink(To(r), CallOf(r), r.Text(3), r.Part(4, RecordShapes.File))
        );

    LinkedAttributes ICommand.LinkedAttributes => LinkedAttributes.Unused;

    Decision ICommand.Decide(DirectoryState directory, Facts facts) =>
        VacatedNames.Record(directory, this, new FileEntry(Name, File), Decision.Answer(this.Done()), facts);
}
