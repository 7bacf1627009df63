using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Operations;

/// <summary>Answers for a directory whose contents a snapshot leaves out, as an empty directory would.</summary>
internal static class ExcludedContents
{
    /// <returns>Null for a command, which needs an entry.</returns>
    public static IReply? Answer(IForDirectory message, DirectoryRecord self) =>
        (message is Peek peek ? peek.Question : message) switch
        {
            ReadPage page => new Page(self.Id, page.Op, self, [], More: false),
            KeyCommands.ReadKeys keys => new KeyCommands.KeyPage(self.Id, keys.Op, self, [], More: false),
            IQuery query => new Found(self.Id, query.Op, self, default, null, null),
            _ => null,
        };
}
