using System.Text.RegularExpressions;
using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;

namespace Eos.Host.Http;

/// <summary>Names the new readers of a COPY or MOVE in a response header, or rejects it on request.</summary>
internal static class DavReaders
{
    public const string PolicyHeader = "X-Eos-New-Readers";

    /// <exception cref="EosException">The request asks to refuse new readers, and there are some.</exception>
    public static async Task CheckAsync(NamespaceCall call, string to)
    {
        var policy = $"{call.Request.Headers[PolicyHeader]}" switch
        {
            "" or "warn" => NewReaderPolicy.Warn,
            "refuse" => NewReaderPolicy.Refuse,
            _ => throw new EosException(Errno.Invalid, $"{PolicyHeader} must be warn or refuse"),
        };
        var isMove = call.Request.Method == "MOVE";
        if (await call.Client.CheckReadersAsync((call.Name, to), isMove, policy, call.Cancel) is not { } warning)
            return;

        call.Response.OnStarting(() =>
        {
            if (call.Response.StatusCode < StatusCodes.Status300MultipleChoices)
                call.Response.Headers["X-Eos-Warning"] = Escape(warning);
            return Task.CompletedTask;
        });
    }

    /// <summary>Percent-encodes what a header cannot contain.</summary>
    private static string Escape(string text) =>
        Regex.Replace(text, "[^ -$&-~]+", found => Uri.EscapeDataString(found.Value));
}
