using Eos.Host;
using Eos.Kernel;

namespace Eos.Tests.Unit.Setup;

public sealed class ServerCommandTests
{
    [Fact]
    public async Task An_unexpected_error_in_a_restore_is_reported_as_a_failed_restore()
    {
        var original = System.Console.Error;
        var error = new StringWriter();
        System.Console.SetError(error);
        try
        {
            var code = await ServerCommand.ReportRestoreAsync(() => Task.FromException<int>(new IOException("broken")));
            Assert.Equal((int)Errno.InputOutput, code);
        }
        finally
        {
            System.Console.SetError(original);
        }

        Assert.Contains("error: the restore failed: ", error.ToString());
    }
}
