namespace Eos.Cli.Render;

/// <summary>Formats attributes for <c>-j attr</c>: one object per attribute, nested at the dots in its key.</summary>
internal static class AttributesJson
{
    /// <summary>The max nesting depth, since JSON parsers limit it. Further dots stay in the last name.</summary>
    private const int MaxLevels = 32;

    /// <summary>Returns JSON such as <c>{"attr":{"get":[{"user":{"run":"7"}}]},"errormsg":"","retc":"0"}</c>.</summary>
    public static string Write(string verb, IEnumerable<KeyValuePair<string, string>> attributes, string? path) =>
        Pairs.JsonText(json =>
        {
            json.WriteStartObject();
            json.WriteStartObject("attr");
            json.WriteStartArray(verb);
            foreach (var (key, value) in attributes)
            {
                var names = key.Split('.', MaxLevels);
                foreach (var name in names)
                {
                    json.WriteStartObject();
                    json.WritePropertyName(name);
                }
                json.WriteStringValue(value);
                for (var level = 0; level < names.Length; level++)
                    json.WriteEndObject();
            }
            json.WriteEndArray();
            json.WriteEndObject();
            if (path is not null)
                json.WriteString("path", path);
            json.WriteString("errormsg", "");
            json.WriteString("retc", "0");
            json.WriteEndObject();
        });
}
