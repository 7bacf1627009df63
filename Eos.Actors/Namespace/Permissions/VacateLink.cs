using Eos.Api;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>
/// Announces that a hard link or a subdirectory is about to lose its name, with its permissions, which another
/// directory stores.
/// </summary>
[Message("dir.vacate-link")]
internal sealed partial record VacateLink(DirectoryId Directory, Call Call, string Name, [Field(4)] FileRecord File)
    : INamedCommand
{
    LinkedAttributes ICommand.LinkedAttributes => LinkedAttributes.Unused;

    Decision ICommand.Decide(DirectoryState directory, Facts facts) =>
        VacatedNames.Record(directory, this, new FileEntry(Name, File), Decision.Answer(this.Done()), facts);
}
