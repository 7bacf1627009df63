using System.Text;
using ADRaffy.ENSNormalize;
using Eos.Kernel;

namespace Eos.Host.Http;

/// <summary>
/// On WebDAV ports, resolves a missing name to an existing one in another Unicode normalization form, since macOS sends
/// <c>ü</c> as <c>u</c> plus a combining mark. .NET's own normalization needs ICU, which nodes do not load.
/// </summary>
internal static class UnicodeNames
{
    /// <summary>Returns the path with each name in its stored form. Names that do not exist are unchanged.</summary>
    public static async ValueTask<string> ResolveAsync(NamespaceCall call, string path)
    {
        if (!call.IsDav || Ascii.IsValid(path) || await ExistsAsync(call, NamespaceCall.TrimTrailingSlash(path)))
            return path;

        var resolved = "";
        var names = path.Split('/');
        for (var i = 1; i < names.Length; i++)
        {
            var forms = FormsOf(names[i]);
            var name = forms.Count < 2 ? names[i] : await FindAsync(call, resolved, forms);
            if (name is null)
                return string.Join('/', [resolved, .. names[i..]]);
            resolved += $"/{name}";
        }

        return resolved;
    }

    public static string Compose(string name) => Ascii.IsValid(name) ? name : ENSNormalize.NF.NFC(name);

    public static List<string> FormsOf(string name) =>
        Ascii.IsValid(name)
            ? [name]
            : [.. new[] { name, ENSNormalize.NF.NFC(name), ENSNormalize.NF.NFD(name) }.Distinct()];

    private static async Task<string?> FindAsync(NamespaceCall call, string directory, List<string> forms)
    {
        foreach (var form in forms)
        {
            if (await ExistsAsync(call, $"{directory}/{form}"))
                return form;
        }

        return null;
    }

    /// <summary>A name can be valid in one form and too long in another.</summary>
    private static async Task<bool> ExistsAsync(NamespaceCall call, string path)
    {
        try
        {
            return await call.FindAsync(path) is not null;
        }
        catch (EosException error) when (error.Why == Errno.NameTooLong)
        {
            return false;
        }
    }
}
